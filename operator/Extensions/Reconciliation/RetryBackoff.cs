// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using k8s.Models;
using Raft.Client;

namespace Raft.Operator.Extensions.Reconciliation;

/// <summary>Per-resource exponential backoff with jitter for retrying failed reconciliations.</summary>
/// <remarks>
/// The published KubeOps packages retry a failure only if the result specifies a delay, and give up after five exceptions. Therefore, the
/// controller converts every error to a failure with a delay.
/// </remarks>
internal sealed class RetryBackoff
{
    private static readonly ExponentialBackoff Backoff = new(TimeSpan.FromSeconds(2), TimeSpan.FromMinutes(1));

    private readonly ConcurrentDictionary<string, int> _failures = new(StringComparer.Ordinal);

    /// <summary>Returns the delay after a number of consecutive failures.</summary>
    public static TimeSpan DelayAfter(int failures) => Backoff.GetRandomDelay(failures - 1);

    /// <summary>Records a failure and returns the delay until the next attempt.</summary>
    public TimeSpan NextDelay(IMetadata<V1ObjectMeta> resource) =>
        DelayAfter(_failures.AddOrUpdate(resource.Metadata.Uid, 1, (_, count) => count + 1));

    public void Reset(IMetadata<V1ObjectMeta> resource) => _failures.TryRemove(resource.Metadata.Uid, out _);
}
