// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Effects.Status;

internal interface IStatusWriter
{
    /// <summary>Writes the status, except its write-once fields. Returns false if no write was necessary.</summary>
    /// <param name="cluster">The cluster with its previous status.</param>
    /// <param name="status">The new status.</param>
    /// <param name="isTransient">
    /// Whether another status update will follow immediately. If so, the write is skipped when only messages and other informational fields
    /// have changed.
    /// </param>
    Task<bool> WriteAsync(RaftCluster cluster, RaftClusterStatus status, bool isTransient, CancellationToken cancellationToken);
}
