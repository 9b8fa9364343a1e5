// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Bystander;

/// <summary>Something that happens to a cluster while the bystander works. An object serves one round.</summary>
internal abstract class Disturbance : IAsyncDisposable
{
    /// <summary>The name in <c>--only</c>.</summary>
    public abstract string Name { get; }

    /// <summary>The name in the report's tables.</summary>
    public abstract string Title { get; }

    /// <summary>A sentence for the report.</summary>
    public abstract string Description { get; }

    /// <summary>Why this machine cannot run the disturbance, or null.</summary>
    public virtual string? Obstacle => null;

    /// <summary>Whether the clients connect to a follower instead of the leader.</summary>
    public virtual bool UsesFollower => false;

    /// <summary>Starts the members.</summary>
    public virtual Task StartAsync(MeasuredCluster cluster) => cluster.StartAsync();

    /// <summary>Creates data and connections, which is not measured, before the bystander starts.</summary>
    public virtual Task PrepareAsync(Scene scene, CancellationToken end) => Task.CompletedTask;

    /// <summary>Ends when the disturbing clients have been served. Returns their requests, or 1 for a task of a fixed size.</summary>
    public abstract Task<long> RunAsync(Scene scene, CancellationToken end);

    public ValueTask DisposeAsync() => CleanUpAsync();

    protected virtual ValueTask CleanUpAsync() => ValueTask.CompletedTask;
}
