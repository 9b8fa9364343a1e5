// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Grpc.Core;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using Raft.Processes;

namespace Raft.Benchmarks.ControlPlane;

/// <summary>Creates pods through all members in turn, and later checks that each acknowledged one exists.</summary>
internal sealed class AcknowledgedWrites(MeasuredCluster cluster, PodSamples samples, CancellationToken stop)
{
    public const int PerSecond = 100;

    private const string Prefix = "/acknowledged/";

    private readonly ConcurrentDictionary<LocalMember, StoreClient> _clients = [];
    private readonly ConcurrentBag<long> _revisions = [];
    private int _sent;

    public int Count => _revisions.Count;

    public async Task RunAsync(CancellationToken end)
    {
        await new FixedRate(PerSecond, PutAsync).RunAsync(end);
        foreach (var client in _clients.Values)
            client.Dispose();
    }

    /// <summary>Returns the number of acknowledged writes up to a revision that a member lacks. Each has a key of its own.</summary>
    public async Task<int> CountLostAsync(LocalMember member, long revision = long.MaxValue)
    {
        using var client = new StoreClient(member, stop);
        return _revisions.Where(written => written <= revision).Except(await client.ListAsync(Prefix)).Count();
    }

    /// <exception cref="RpcException">The member is stopped, or is catching up.</exception>
    private async Task PutAsync()
    {
        var (number, members) = (_sent++, cluster.Members.ToArray());
        var client = _clients.GetOrAdd(members[number % members.Length], member => new(member, stop));
        var response = await client.Kv.PutAsync(
            new() { Key = StoreClient.Key(Prefix, number), Value = samples.CreatePut(number).Value },
            deadline: DateTime.UtcNow.AddSeconds(10), cancellationToken: stop);
        _revisions.Add(response.Header.Revision);
    }
}
