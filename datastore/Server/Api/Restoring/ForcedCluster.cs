// SPDX-License-Identifier: Apache-2.0

using Raft.Backup;
using Raft.Consensus;
using Raft.Node;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Starting;
using Raft.Server.Logs.Audit;
using Raft.Server.Settings;
using Raft.Storage;

namespace Raft.Server.Api.Restoring;

/// <summary>
/// Implements Bootstrap/ForceNewCluster. It applies the log to a copy of the store while the member continues to run, so the member remains
/// unchanged if the operation fails or a leader reappears.
/// </summary>
internal sealed class ForcedCluster(MemberHost host, ServerOptions options, AuditLog audit, ILogger<ForcedCluster> logger)
{
    private const int ElectionTimeoutsMin = 10;

    public async Task RunAsync(ForceNewClusterRequest request, CancellationToken cancellationToken)
    {
        BootstrapErrors.CheckRevisionBump(request.RevisionBump);
        if (request.NewClusterId == 0 || request.NewClusterId == request.ClusterId
            || request.NewMemberId == 0 || request.NewMemberId == request.MemberId)
        {
            throw BootstrapErrors.Invalid("new_cluster_id and new_member_id must not be 0, and must differ from the current IDs");
        }

        var identity = InitialIdentity.ForOnlyVoter(options, request.NewClusterId, request.NewMemberId);
        try
        {
            await host.FormClusterAsync(
                identity, () => Check(request), directory => PrepareAsync(directory, identity, request, isListening: true),
                cancellationToken);
        }
        catch (Exception error) when (BootstrapErrors.FromRestore(error) is { } status)
        {
            throw status;
        }
    }

    /// <summary>Implements <c>--force-new-cluster</c>. It acts once, or a forgotten flag would split the cluster at a restart.</summary>
    public async Task RunAtStartAsync()
    {
        var marker = Path.Combine(options.DataDirectory, DataDirectory.ForcedName);
        if (!options.ForceNewCluster)
        {
            File.Delete(marker);
        }
        else if (File.Exists(marker))
        {
            logger.SettingNotice("--force-new-cluster has already acted; to use it again, start the member once without it");
        }
        else
        {
            await LeaveClusterAsync();
            await File.WriteAllBytesAsync(marker, []);
            new Storage.Disk.RealDisk(options.DataDirectory).SyncDirectory();
        }
    }

    /// <summary>Unlike in etcd, the cluster gets a new ID, so that it refuses the former members.</summary>
    private async Task LeaveClusterAsync()
    {
        var status = host.Running?.Node.Status.Consensus;
        if (status is null || status.Last == EntryId.Zero)
        {
            throw new CannotStartException("--force-new-cluster: this member was removed, or has received no data. Use another member.");
        }

        // The only voter has all committed entries, so it loses no history.
        var latest = await ReadLatestConfigurationAsync(status);
        MemberId[] self = [new(host.Identity!.MemberId)];
        var isOnlyVoter = status.Configuration.Voters.SetEquals(self) && latest.Voters.SetEquals(self);
        if (isOnlyVoter && latest.Learners.Count == 0)
        {
            return;
        }

        var identity = InitialIdentity.ForOnlyVoter(options, InitialIdentity.CreateId(), InitialIdentity.CreateId());
        var request = new ForceNewClusterRequest
        {
            ClusterId = host.Identity!.ClusterId,
            NewClusterId = identity.ClusterId,
            LastLogIndex = status.Last.Index.Value,
            Jumps = !isOnlyVoter,
        };
        await host.FormClusterAsync(
            identity, static () => { }, directory => PrepareAsync(directory, identity, request, isListening: false), default);
        audit.AddEvent("ForceNewCluster", host.Require().Store.Revision, request);
    }

    /// <summary>After a crash, only the log may have the latest membership changes.</summary>
    private async Task<Configuration> ReadLatestConfigurationAsync(ConsensusStatus status)
    {
        var unapplied = await host.Require().Node.ReadLogAsync(status.Applied.Next, status.Last.Index, long.MaxValue);
        return (unapplied?.Entries ?? [])
            .Where(static entry => entry.Kind == EntryKind.ConfigurationChange)
            .Aggregate(status.Configuration, static (configuration, entry) => configuration.Apply(ConfigurationChange.Decode(entry.Data)));
    }

    private void Check(ForceNewClusterRequest request)
    {
        if (host.Identity is not { } current || (current.ClusterId, current.MemberId) != (request.ClusterId, request.MemberId))
        {
            throw BootstrapErrors.OtherIdentity(host.Identity);
        }

        var problem = host.IsRemoved
            ? "this member has been removed from the cluster"
            : FindProblem(host.Require().Node.Status.Consensus, request);
        if (problem is not null)
        {
            throw BootstrapErrors.Precondition(problem);
        }
    }

    private string? FindProblem(ConsensusStatus status, ForceNewClusterRequest request) => status.Last switch
    {
        _ when status.TicksWithoutLeader < (long)ElectionTimeoutsMin * options.ElectionTicks =>
            $"this member has had a leader, or was started, within the last {ElectionTimeoutsMin} election timeouts",
        var last when (last.Term.Value, last.Index.Value) != (request.LastLogTerm, request.LastLogIndex) =>
            $"the last log entry has term {last.Term.Value} and index {last.Index.Value}, expected term {request.LastLogTerm} and index "
            + $"{request.LastLogIndex}",
        var last when last == EntryId.Zero => "this member has not received any data from its cluster",
        _ => null,
    };

    private async Task PrepareAsync(string directory, MemberIdentity identity, ForceNewClusterRequest request, bool isListening)
    {
        var member = host.Require();
        using var state = await RestoredState.FromStoreAsync(directory, member.Files);

        // Apply the uncommitted entries too: the lost leader may have committed and acknowledged them.
        var (_, entries) = await member.Node.ReadLogAsync(new(state.Position.LogIndex + 1), new(request.LastLogIndex), long.MaxValue)
            ?? throw BootstrapErrors.Precondition("the log was compacted during the call");
        state.Replay(entries.Select(EntryMapping.ToWire), new ReplayTarget());
        var history = InitialIdentity.BeginHistory(identity) with { Parent = new() { ClusterId = request.ClusterId }, IsRecovery = true };
        long? bump = request.Jumps ? null : request.RevisionBump;
        await state.FormClusterAsync(InitialIdentity.GetMembers(identity), history, bump, keepsStandby: true);

        // Check again, because the member may have acknowledged further entries to a leader in the meantime.
        if (!await member.Node.StopIfAsync(status => !isListening || FindProblem(status, request) is null))
        {
            throw BootstrapErrors.Precondition("this member found a leader during the call");
        }

        logger.ForcingNewCluster(request.ClusterId, request.NewClusterId, request.LastLogIndex, entries.Count);
    }
}
