// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning;

namespace Raft.Operator.Host.Controllers;

/// <summary>Keeps each cluster's <see cref="StepHistory"/> until its spec changes, because the change may be the remedy.</summary>
internal sealed class StepHistories
{
    private readonly ConcurrentDictionary<string, (long? Generation, StepHistory History)> _histories = new(StringComparer.Ordinal);

    public StepHistory Get(RaftCluster cluster) =>
        _histories.TryGetValue(cluster.Uid(), out var kept) && kept.Generation == cluster.Generation() ? kept.History : StepHistory.Empty;

    public void Set(RaftCluster cluster, StepHistory history) => _histories[cluster.Uid()] = (cluster.Generation(), history);

    public void Forget(RaftCluster cluster) => _histories.TryRemove(cluster.Uid(), out _);
}
