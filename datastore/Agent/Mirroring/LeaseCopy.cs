// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Agent.Members;
using Raft.Protocol.Etcd;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Agent.Mirroring;

/// <summary>Grants the source's leases in the target, with the same IDs, and attaches their keys.</summary>
/// <remarks>
/// Leases are copied at the end of the cutover. Until then, clients renew them only in the source, so copies would expire and delete
/// keys whenever the mirror is down. Each lease starts with its full TTL, because the granted TTL also determines all later renewals.
/// </remarks>
internal sealed class LeaseCopy(ClusterCalls source, ClusterCalls target)
{
    private const int ConcurrentLeases = 64;

    private readonly Dictionary<ByteString, long> _leaseOfKey = [];
    private readonly List<long> _listed = [];

    public bool HasLease(ByteString key) => _leaseOfKey.ContainsKey(key);

    /// <summary>Records the latest state of a key.</summary>
    public void SetKey(Pair pair)
    {
        if (pair.Lease == 0)
            _leaseOfKey.Remove(pair.Key);
        else
            _leaseOfKey[pair.Key] = pair.Lease;
    }

    public async Task AddLeasesWithoutKeysAsync() =>
        _listed.AddRange((await source.Leases.LeaseLeasesAsync(new(), source.Options)).Leases.Select(static lease => lease.ID));

    /// <returns>The number of keys that were deleted because their lease expired or was revoked in the source cluster.</returns>
    public async Task<int> RunAsync(MirrorWriter writer)
    {
        var (deleted, keys) = (0, _leaseOfKey.ToLookup(static one => one.Value, static one => one.Key));
        foreach (var ids in _leaseOfKey.Values.Union(_listed).Chunk(ConcurrentLeases))
        {
            var (sourceOptions, targetOptions) = (source.Options, target.Options);
            var granted = await Task.WhenAll(ids.Select(id => TryGrantAsync(id, sourceOptions, targetOptions)));
            foreach (var (id, isGranted) in ids.Zip(granted))
            {
                deleted += isGranted ? 0 : keys[id].Count();
                foreach (var key in keys[id])
                {
                    await writer.AddAsync(isGranted
                        ? new RequestOp { RequestPut = new() { Key = key, Lease = id, IgnoreValue = true } }
                        : MirrorWriter.Delete(key));
                }
            }

            await writer.CommitAsync();
        }

        return deleted;
    }

    /// <returns>False if the lease expired or was revoked in the source cluster after its keys were read.</returns>
    private async Task<bool> TryGrantAsync(long id, CallOptions sourceOptions, CallOptions targetOptions)
    {
        var lease = await source.Leases.LeaseTimeToLiveAsync(new() { ID = id }, sourceOptions);
        if (lease.GrantedTTL <= 0)
            return false;
        try
        {
            await target.Leases.LeaseGrantAsync(new() { ID = id, TTL = lease.GrantedTTL }, targetOptions);
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.FailedPrecondition)
        {
            // An interrupted cutover has already granted the lease.
            using var renewal = target.Leases.LeaseKeepAlive(targetOptions);
            await renewal.RequestStream.WriteAsync(new() { ID = id });
            await renewal.ResponseStream.MoveNext();
        }

        return true;
    }
}
