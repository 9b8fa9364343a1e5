// SPDX-License-Identifier: Apache-2.0

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>A three-member cluster shared by all tests in a class. Each test must leave it with three healthy members.</summary>
public class RunningCluster(EndToEndEnvironment environment) : IAsyncLifetime
{
    private static int _created;

    internal EndToEndEnvironment Environment { get; } = environment;

    internal RaftClusterUnderTest Cluster { get; } = new(environment, $"shared-{Interlocked.Increment(ref _created)}");

    public async ValueTask InitializeAsync() => await Cluster.CreateAsync(3);

    public async ValueTask DisposeAsync()
    {
        await Cluster.DeleteAsync();
        GC.SuppressFinalize(this);
    }
}
