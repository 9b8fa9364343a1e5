// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Loads;

/// <summary>A workload in which each client sends its requests sequentially.</summary>
/// <param name="Name">The name for <c>--only</c>.</param>
/// <param name="Title">The title in the report.</param>
/// <param name="Clients">The number of concurrent clients.</param>
/// <param name="NewRequests">
/// Creates a client's requests. The client sends them in random order and with random keys, unless <see cref="IsCycle"/> is set.
/// </param>
internal sealed record Load(string Name, string Title, int Clients, Func<int, RequestTemplate[]> NewRequests)
{
    /// <summary>A duration that is long enough for every measurement to include flushes and merges.</summary>
    public const double LongSeconds = 20;

    public const double ShortSeconds = 2;

    /// <summary>The measured duration.</summary>
    public double Seconds { get; init; } = ShortSeconds;

    /// <summary>Whether the table of targets refers to this workload, which then runs in several rounds.</summary>
    public bool HasTarget { get; init; }

    /// <summary>The number of keys after the selected key that a request also accesses.</summary>
    public int KeysBehind { get; init; }

    /// <summary>Whether a client repeats its requests in order. All requests of a cycle use the same key.</summary>
    public bool IsCycle { get; init; }

    /// <summary>Whether all requests of a cycle count as one, with the sum of their delays.</summary>
    public bool CountsCycles { get; init; }

    /// <summary>The members that receive the requests, or null for those of the plan.</summary>
    public Target? Target { get; init; }

    /// <summary>The number of watchers for <see cref="WatchFanOut"/>, or 0 for a workload that sends only unary requests.</summary>
    public int Watchers { get; init; }
}
