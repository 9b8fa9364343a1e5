// SPDX-License-Identifier: Apache-2.0

namespace Raft.Protocol.Etcd;

public partial class AlarmRequest { static AlarmRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthDisableRequest { static AuthDisableRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthEnableRequest { static AuthEnableRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthRoleAddRequest { static AuthRoleAddRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthRoleDeleteRequest { static AuthRoleDeleteRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthRoleGetRequest { static AuthRoleGetRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthRoleGrantPermissionRequest { static AuthRoleGrantPermissionRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthRoleListRequest { static AuthRoleListRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthRoleRevokePermissionRequest { static AuthRoleRevokePermissionRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthStatusRequest { static AuthStatusRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthUserAddRequest { static AuthUserAddRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthUserChangePasswordRequest { static AuthUserChangePasswordRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthUserDeleteRequest { static AuthUserDeleteRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthUserGetRequest { static AuthUserGetRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthUserGrantRoleRequest { static AuthUserGrantRoleRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthUserListRequest { static AuthUserListRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthUserRevokeRoleRequest { static AuthUserRevokeRoleRequest() => UnknownFields.Discard(ref _parser); }
public partial class AuthenticateRequest { static AuthenticateRequest() => UnknownFields.Discard(ref _parser); }
public partial class CompactionRequest { static CompactionRequest() => UnknownFields.Discard(ref _parser); }
public partial class DefragmentRequest { static DefragmentRequest() => UnknownFields.Discard(ref _parser); }
public partial class DeleteRangeRequest { static DeleteRangeRequest() => UnknownFields.Discard(ref _parser); }
public partial class DowngradeRequest { static DowngradeRequest() => UnknownFields.Discard(ref _parser); }
public partial class HashKVRequest { static HashKVRequest() => UnknownFields.Discard(ref _parser); }
public partial class HashRequest { static HashRequest() => UnknownFields.Discard(ref _parser); }
public partial class LeaseGrantRequest { static LeaseGrantRequest() => UnknownFields.Discard(ref _parser); }
public partial class LeaseKeepAliveRequest { static LeaseKeepAliveRequest() => UnknownFields.Discard(ref _parser); }
public partial class LeaseLeasesRequest { static LeaseLeasesRequest() => UnknownFields.Discard(ref _parser); }
public partial class LeaseRevokeRequest { static LeaseRevokeRequest() => UnknownFields.Discard(ref _parser); }
public partial class LeaseTimeToLiveRequest { static LeaseTimeToLiveRequest() => UnknownFields.Discard(ref _parser); }
public partial class MemberAddRequest { static MemberAddRequest() => UnknownFields.Discard(ref _parser); }
public partial class MemberListRequest { static MemberListRequest() => UnknownFields.Discard(ref _parser); }
public partial class MemberPromoteRequest { static MemberPromoteRequest() => UnknownFields.Discard(ref _parser); }
public partial class MemberRemoveRequest { static MemberRemoveRequest() => UnknownFields.Discard(ref _parser); }
public partial class MemberUpdateRequest { static MemberUpdateRequest() => UnknownFields.Discard(ref _parser); }
public partial class MoveLeaderRequest { static MoveLeaderRequest() => UnknownFields.Discard(ref _parser); }
public partial class PutRequest { static PutRequest() => UnknownFields.Discard(ref _parser); }
public partial class RangeRequest { static RangeRequest() => UnknownFields.Discard(ref _parser); }
public partial class SnapshotRequest { static SnapshotRequest() => UnknownFields.Discard(ref _parser); }
public partial class StatusRequest { static StatusRequest() => UnknownFields.Discard(ref _parser); }
public partial class TxnRequest { static TxnRequest() => UnknownFields.Discard(ref _parser); }
public partial class WatchRequest { static WatchRequest() => UnknownFields.Discard(ref _parser); }
