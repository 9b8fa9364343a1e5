// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls.Admission.Reads;
using Raft.Server.Calls.Wire;
using Raft.Serving;

namespace Raft.Server.Api.Leases;

/// <summary>
/// Reads the keys of a lease from one view. The store does not know their number, so the read of a large lease begins on the thread pool,
/// and continues in the background.
/// </summary>
internal sealed class LeaseKeysRead(StoreView view, AuthIdentity? identity, LeaseTimeToLiveResponse lease) : IDisposable
{
    private readonly LeaseTimeToLiveResponse _response = lease.Clone();

    /// <summary>Returns a lease with its keys and their revision. The lease may have ended since the leader reported its TTL.</summary>
    public static ValueTask<LeaseTimeToLiveResponse> RunAsync(
        ReadScheduler reads, HttpContext context, ConcurrentStore store, AuthIdentity? identity, LeaseTimeToLiveResponse lease) =>
        reads.RunAsync(
            context, () => new LeaseKeysRead(store.OpenView(), identity, lease),
            static (begin, report) => report.Keep(begin).Continue(report));

    public static void RequireReadable(AuthState auth, AuthIdentity? identity, ByteString key) =>
        RpcErrors.ThrowIfError(auth.CheckRoot(identity) is null ? null : auth.CheckRead(identity, key, ByteString.Empty));

    public void Dispose() => view.Dispose();

    private LeaseTimeToLiveResponse Continue(ReadProgress report)
    {
        _response.Header = new ResponseHeader { Revision = view.Revision };
        if (view.FindLease(lease.ID) is null)
        {
            return new() { Header = _response.Header, ID = lease.ID, TTL = -1 };
        }

        foreach (var bytes in view.LeaseKeys(lease.ID, after: _response.Keys.LastOrDefault()))
        {
            var key = UnsafeByteOperations.UnsafeWrap(bytes);
            RequireReadable(view.Auth, identity, key);
            report.OnPart(key.Length);
            _response.Keys.Add(key);
        }

        return _response;
    }
}
