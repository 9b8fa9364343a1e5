// SPDX-License-Identifier: Apache-2.0

namespace Raft.Protocol.Etcd.Locks;

public partial class LockRequest { static LockRequest() => UnknownFields.Discard(ref _parser); }
public partial class UnlockRequest { static UnlockRequest() => UnknownFields.Discard(ref _parser); }
