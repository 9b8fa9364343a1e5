// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Observation;

/// <summary>A comparison of hashes, which runs in the background until it has a verdict or an error.</summary>
/// <param name="Pods">The pods whose data is compared, the canary first.</param>
internal sealed record CanaryComparison(IReadOnlyList<PodView> Pods, DateTimeOffset StartedAt)
{
    public CanaryVerdict? Verdict { get; init; }

    public string? Error { get; init; }

    /// <summary>The errors of the earlier comparisons of these pods, oldest first.</summary>
    public IReadOnlyList<string> EarlierErrors { get; init; } = [];

    /// <summary>Whether the same processes still run. The result says nothing about their successors.</summary>
    public bool AppliesTo(IEnumerable<PodView> current) =>
        Pods.All(pod => current.Any(other => other.Uid == pod.Uid && other.Restarts == pod.Restarts && !other.Terminating));
}
