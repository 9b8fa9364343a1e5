// SPDX-License-Identifier: Apache-2.0

using Raft.Backup;
using Raft.Protocol.V1;
using Raft.Server.Calls.Wire;
using Raft.Server.Settings;
using Part = Raft.Protocol.V1.InitializeFromRequest.PartOneofCase;

namespace Raft.Server.Api.Restoring;

/// <summary>The steps of Bootstrap/InitializeFrom that only a standby has.</summary>
internal static class StandbyImport
{
    public static void Check(RestoreSource? source, ServerOptions options)
    {
        if (source is not { ClusterId: not 0 })
            throw BootstrapErrors.Invalid("the format SOURCE requires source.cluster_id");

        if (source.BytesInUse > options.QuotaBackendBytes)
        {
            throw new SnapshotException(
                SnapshotProblem.InsufficientSpace,
                $"The source uses {source.BytesInUse} bytes, but the quota here is {options.QuotaBackendBytes}. Raise "
                + "--quota-backend-bytes, or spec.serverOptions.quotaBackendBytes.");
        }
    }

    /// <summary>Applies the revisions since the snapshot, which the source may have compacted by now.</summary>
    public static async Task CatchUpAsync(
        RestoredState state, RestoreSource source, RestoreRequests requests, ServerOptions options, CancellationToken cancellationToken)
    {
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        state.BeginFollowing(new()
        {
            Phase = StandbyState.Types.Phase.Following,
            PhaseUnixMs = now,
            ReportUnixMs = now,
            ContactUnixMs = now,
            CurrentUnixMs = now,
            SourceClusterId = source.ClusterId,
            SourceHistoryId = source.HistoryId,
            // With a comparison, the cluster starts at the version that the agent needs, instead of waiting for a raise.
            Report = new() { UsersVersion = source.UsersVersion, IsEtcd = source.IsEtcd, Comparison = new() },
        });
        while (await requests.TryTakeAsync(Part.Changes, cancellationToken) is { } request)
            RpcErrors.ThrowIfError(state.Follow(request.Changes, new(options.Memory.WriteBytes)));
    }
}
