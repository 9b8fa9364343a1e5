// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Locks;

namespace Raft.Server.Api.Coordination;

/// <summary>
/// Implements v3lockpb.Lock. A client holds a lock as long as it is first in the <see cref="WaiterQueue"/> and its lease exists.
/// </summary>
internal sealed class LockService(CoordinationCalls calls) : Protocol.Etcd.Locks.Lock.LockBase
{
    private const string Expired = "mutex: session is expired";

    public override Task<LockResponse> Lock(LockRequest request, ServerCallContext context) => calls.RunAsync(context, async call =>
    {
        var queue = new WaiterQueue(call, request.Name);
        var position = await queue.EnterAsync(await call.LeaseAsync(request.Lease), ByteString.Empty);
        var header = position.IsFirst ? position.Header : await queue.WaitUntilFirstAsync(position);
        return new LockResponse { Header = header ?? throw CoordinationCall.CreateRejection(Expired), Key = position.Key };
    });

    public override Task<UnlockResponse> Unlock(UnlockRequest request, ServerCallContext context) => calls.RunAsync(context, async call =>
        new UnlockResponse { Header = (await call.DeleteAsync(new DeleteRangeRequest { Key = request.Key })).Header });
}
