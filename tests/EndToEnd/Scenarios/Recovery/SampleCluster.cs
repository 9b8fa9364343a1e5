// SPDX-License-Identifier: Apache-2.0

using Raft.ObjectStores;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>The cluster and the object store that all recovery scenarios share. The cluster has the name that the guides use.</summary>
[CollectionDefinition(nameof(SampleCluster))]
public sealed class SampleCluster(EndToEndEnvironment environment) : ICollectionFixture<SampleCluster>, IAsyncDisposable
{
    private S3Server? _swift;
    private bool _exists;

    internal EndToEndEnvironment Environment => environment;

    internal RaftClusterUnderTest Cluster { get; } = new(environment, "sample");

    public async ValueTask DisposeAsync()
    {
        if (_swift is not null)
            await _swift.DisposeAsync();
        await DeleteAsync();
    }

    internal async Task<S3Server> GetSwiftAsync() => _swift ??= await S3Server.StartSwiftAsync();

    internal async Task EnsureCreatedAsync()
    {
        if (!_exists)
            await Cluster.CreateAsync(3);
        _exists = true;
    }

    internal Task DeleteAsync()
    {
        _exists = false;
        return Cluster.DeleteWithRetainedVolumesAsync();
    }
}
