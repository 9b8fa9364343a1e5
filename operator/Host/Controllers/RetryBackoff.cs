// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using k8s.Models;

namespace Raft.Operator.Host.Controllers;

/// <summary>Per-resource exponential backoff with jitter for retrying failed reconciliations.</summary>
/// <remarks>
/// The published KubeOps packages retry a failure only if the result specifies a delay, and give up after five exceptions. Therefore, the
/// controller converts every error to a failure with a delay.
/// </remarks>
internal sealed class RetryBackoff
{
    private static readonly TimeSpan Initial = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Maximum = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, int> _failures = new(StringComparer.Ordinal);

    /// <summary>Returns the delay after a number of consecutive failures.</summary>
    public static TimeSpan DelayAfter(int failures)
    {
        var exponential = Initial * Math.Pow(2, Math.Min(failures, 10) - 1);
        return (exponential < Maximum ? exponential : Maximum) * (0.5 + Random.Shared.NextDouble() / 2);
    }

    /// <summary>Records a failure and returns the delay until the next attempt.</summary>
    public TimeSpan NextDelay(IMetadata<V1ObjectMeta> resource) =>
        DelayAfter(_failures.AddOrUpdate(resource.Metadata.Uid, 1, (_, count) => count + 1));

    public void Reset(IMetadata<V1ObjectMeta> resource) => _failures.TryRemove(resource.Metadata.Uid, out _);
}
