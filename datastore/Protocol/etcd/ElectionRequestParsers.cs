// SPDX-License-Identifier: Apache-2.0

namespace Raft.Protocol.Etcd.Elections;

public partial class CampaignRequest { static CampaignRequest() => UnknownFields.Discard(ref _parser); }
public partial class LeaderRequest { static LeaderRequest() => UnknownFields.Discard(ref _parser); }
public partial class ProclaimRequest { static ProclaimRequest() => UnknownFields.Discard(ref _parser); }
public partial class ResignRequest { static ResignRequest() => UnknownFields.Discard(ref _parser); }
