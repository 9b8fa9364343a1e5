// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Grpc.Core;
using Raft.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

internal enum LeaseScope
{
    /// <summary>Only the leases that the standby lacks are read.</summary>
    New,

    /// <summary>All TTLs are read again, because clients can reuse the ID of a lease.</summary>
    All,

    /// <summary>As <see cref="New"/>, but the source is frozen, so both clusters can list their leases at once.</summary>
    Frozen,
}

/// <summary>Gives the standby the leases of its source. A watch shows neither grants nor TTLs. Thread-safe.</summary>
internal sealed class LeaseSync(SourceCluster source, StandbyCluster standby)
{
    private const int ConcurrentQueries = 128;
    private const int LeasesPerRequest = 1_024;

    /// <summary>The leases that the standby has with their TTLs.</summary>
    private readonly ConcurrentDictionary<long, bool> _known = [];

    /// <summary>Adds the leases that the revisions use for the first time.</summary>
    public async Task AddToAsync(SourceChanges changes, CancellationToken stop)
    {
        var used = changes.Revisions.SelectMany(static part => part.Changes).Select(static change => change.Kv.Lease);
        var leases = await ReadAsync([.. used.Where(id => id != 0 && !_known.ContainsKey(id)).Distinct()], stop);
        changes.Leases.Clear();
        changes.Leases.AddRange(leases);
    }

    public void NoteApplied(SourceChanges changes)
    {
        foreach (var lease in changes.Leases)
            _known[lease.ID] = true;
    }

    /// <summary>Copies the leases without keys, and deletes those that have ended.</summary>
    public async Task RunAsync(StandbyStatus status, LeaseScope scope, CancellationToken stop)
    {
        // In this order, a lease that only the standby has must have ended. etcd lists its leases without a linearizable read.
        var ownListing = ListAsync(standby.Members, stop);
        if (scope != LeaseScope.Frozen)
            await ownListing;
        var state = await source.ReadAsync(status, stop);
        var (header, wanted) = await ListAsync(source.Members, stop);
        if (header.MemberId != state.Header.MemberId)
            throw new RpcException(new(StatusCode.Unavailable, "the connection has moved to another member of the source"));

        var (_, own) = await ownListing;
        foreach (var ids in wanted.Where(id => scope == LeaseScope.All || !own.Contains(id)).Chunk(LeasesPerRequest))
            await standby.ApplyAsync(status, new() { Leases = { await ReadAsync(ids, stop) } }, stop);
        foreach (var ids in own.Except(wanted).Chunk(LeasesPerRequest))
            await standby.ApplyAsync(status, new() { EndedLeases = { ids } }, stop);

        foreach (var id in _known.Keys.Except(wanted))
            _known.TryRemove(id, out _);
    }

    private static async Task<(ResponseHeader, HashSet<long>)> ListAsync(ClusterClient cluster, CancellationToken stop)
    {
        var listed = await cluster.CallAsync(member => new Lease.LeaseClient(member).LeaseLeasesAsync(new(), StandbyCluster.Options(stop)));
        return (listed.Header, [.. listed.Leases.Select(static lease => lease.ID)]);
    }

    /// <summary>Omits the leases that have ended.</summary>
    private async Task<IEnumerable<LeaseGrantRequest>> ReadAsync(long[] ids, CancellationToken stop)
    {
        var leases = new LeaseGrantRequest[ids.Length];
        await Parallel.ForAsync(0, ids.Length, new ParallelOptions { MaxDegreeOfParallelism = ConcurrentQueries }, async (index, _) =>
        {
            var lease = await source.CallAsync(
                (member, options) => new Lease.LeaseClient(member).LeaseTimeToLiveAsync(new() { ID = ids[index] }, options), stop);
            leases[index] = new() { ID = ids[index], TTL = lease.GrantedTTL };
        });
        return leases.Where(static lease => lease.TTL > 0);
    }
}
