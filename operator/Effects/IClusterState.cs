// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Effects;

/// <summary>A service that keeps something in memory for each cluster. Its registration is enough for it to learn of deletions.</summary>
internal interface IClusterState
{
    /// <summary>Discards what is kept for a deleted cluster.</summary>
    void Forget(RaftCluster cluster);
}
