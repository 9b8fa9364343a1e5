// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;

namespace Raft.Agent.Restoring;

/// <summary>Receives one backup and the log after it. Nothing remains of the attempt unless <see cref="CompleteAsync"/> succeeds.</summary>
internal interface IRestoreAttempt : IDisposable
{
    Task SendSnapshotAsync(RestoreStart start, Stream snapshot);

    Task SendEntriesAsync(IReadOnlyList<RaftEntry> entries);

    /// <exception cref="AgentException">The entries have not reached the target.</exception>
    Task<InitializeFromResponse> CompleteAsync();
}
