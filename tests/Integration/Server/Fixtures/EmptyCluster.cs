// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;

[assembly: AssemblyFixture(typeof(EmptyCluster))]

namespace Raft.Server.Tests.Fixtures;

/// <summary>One member with default flags, shared by tests that only read or whose writes have no effect. It starts on first use.</summary>
public sealed class EmptyCluster : IAsyncDisposable
{
    private readonly Lazy<Task<LocalCluster>> _cluster = new(static () => LocalCluster.StartAsync(1));

    public Task<LocalCluster> GetAsync() => _cluster.Value;

    /// <summary>Fails the run after a write, which would otherwise fail other tests only in some orders.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_cluster.IsValueCreated)
            return;

        await using var cluster = await _cluster.Value;
        var read = await new KV.KVClient(cluster.GetChannel(cluster.Members[0])).RangeAsync(new() { Key = ByteString.CopyFromUtf8("a") });
        Assert.True(read.Header.Revision == 1, $"a test has written to the {nameof(EmptyCluster)}; give it its own {nameof(LocalCluster)}");
    }
}
