// SPDX-License-Identifier: Apache-2.0

namespace Raft.Protocol.V1;

public partial class ArchiveSnapshotRequest { static ArchiveSnapshotRequest() => UnknownFields.Discard(ref _parser); }
public partial class CloseSessionRequest { static CloseSessionRequest() => UnknownFields.Discard(ref _parser); }
public partial class EnsurePasswordRequest { static EnsurePasswordRequest() => UnknownFields.Discard(ref _parser); }
public partial class DrainRequest { static DrainRequest() => UnknownFields.Discard(ref _parser); }
public partial class FollowRequest { static FollowRequest() => UnknownFields.Discard(ref _parser); }
public partial class ForceNewClusterRequest { static ForceNewClusterRequest() => UnknownFields.Discard(ref _parser); }
public partial class IdentityRequest { static IdentityRequest() => UnknownFields.Discard(ref _parser); }
public partial class InitializeFromRequest { static InitializeFromRequest() => UnknownFields.Discard(ref _parser); }
public partial class InitializeRequest { static InitializeRequest() => UnknownFields.Discard(ref _parser); }
public partial class KeepAliveSessionRequest { static KeepAliveSessionRequest() => UnknownFields.Discard(ref _parser); }
public partial class ListChangesRequest { static ListChangesRequest() => UnknownFields.Discard(ref _parser); }
public partial class ListQuotasRequest { static ListQuotasRequest() => UnknownFields.Discard(ref _parser); }
public partial class LoadRequest { static LoadRequest() => UnknownFields.Discard(ref _parser); }
public partial class LocateRequest { static LocateRequest() => UnknownFields.Discard(ref _parser); }
public partial class OpenSessionRequest { static OpenSessionRequest() => UnknownFields.Discard(ref _parser); }
public partial class PositionRequest { static PositionRequest() => UnknownFields.Discard(ref _parser); }
public partial class RaiseClusterVersionRequest { static RaiseClusterVersionRequest() => UnknownFields.Discard(ref _parser); }
public partial class RaiseRevisionRequest { static RaiseRevisionRequest() => UnknownFields.Discard(ref _parser); }
public partial class ReadAccessRequest { static ReadAccessRequest() => UnknownFields.Discard(ref _parser); }
public partial class ReadPasswordsRequest { static ReadPasswordsRequest() => UnknownFields.Discard(ref _parser); }
public partial class SetQuotaRequest { static SetQuotaRequest() => UnknownFields.Discard(ref _parser); }
public partial class StandbyChange { static StandbyChange() => UnknownFields.Discard(ref _parser); }
public partial class StandbyStatusRequest { static StandbyStatusRequest() => UnknownFields.Discard(ref _parser); }
public partial class UsageRequest { static UsageRequest() => UnknownFields.Discard(ref _parser); }
public partial class WatchStatusRequest { static WatchStatusRequest() => UnknownFields.Discard(ref _parser); }
