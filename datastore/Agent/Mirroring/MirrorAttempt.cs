// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Client.Reading;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Mirroring;

/// <summary>Runs the mirror from the target's checkpoint until the cutover is complete or a call fails.</summary>
/// <param name="members">The source's members, for the watch.</param>
internal sealed class MirrorAttempt(
    MirrorTask task, ClusterClient members, ClusterCalls source, ClusterCalls target, Action<MirrorProgress> report, ILogger logger)
{
    /// <summary>The watch bridges an election. After a longer failure, the attempt ends, so that the user learns of it.</summary>
    private static readonly Retry WatchRetry = new() { Patience = TimeSpan.FromSeconds(5) };

    private readonly string _prefix = task.Prefix ?? "";
    private readonly KeyInterval _range = KeyInterval.FromPrefix(task.Prefix ?? "");

    public async Task<MirrorProgress> RunAsync(CancellationToken cancellationToken)
    {
        // The source is contacted only if necessary, because it may have been shut down after the cutover.
        if (await MirrorWriter.OpenAsync(target, CreateCheckpointAsync) is not { } writer)
            return await DescribeResultAsync(new(MirrorState.Completed), []);

        var needsCopy = task.Cutover || !writer.Checkpoint.IsCopied || writer.Checkpoint.Prefix != _prefix;
        for (; ; needsCopy = true)
        {
            var revision = (await ReadSourceAsync(writer.Checkpoint, cancellationToken)).Revision;
            if (await FollowAsync(writer, needsCopy ? revision : null, cancellationToken) is { } cutover)
                return await CompleteAsync(writer, cutover);

            logger.LogWarning("The source has compacted revision {Revision}; comparing all keys again", writer.Checkpoint.Revision);
        }
    }

    private static MirrorProgress GetProgress(MirrorCheckpoint checkpoint, long sourceRevision) =>
        new(checkpoint.IsCopied ? MirrorState.Following : MirrorState.Copying)
        {
            SourceRevision = sourceRevision,
            AppliedRevision = checkpoint.IsCopied ? checkpoint.Revision : 0,
            SplitRevisions = checkpoint.SplitRevisions,
        };

    private async Task<MirrorCheckpoint> CreateCheckpointAsync()
    {
        var header = await _range.ReadHeaderAsync(source.Invoker, source.Options);
        if (task.IsAuthenticationUndecided == true && await LoginProbe.AcceptsLoginsAsync(source.Invoker, source.Options))
        {
            throw new AgentException(
                AgentFailureReason.AuthenticationUndecided,
                "The source requires a login, so nothing is copied until you set spec.auth.enabled: to true to keep that protection, or "
                + "to false to give every client of the new cluster full access.");
        }

        return new(MirrorCheckpoint.CurrentVersion, header.ClusterId, _prefix);
    }

    /// <summary>Rejects a source that has been replaced or reset, because the target may then hold the only copy of the data.</summary>
    private async Task<ResponseHeader> ReadSourceAsync(MirrorCheckpoint checkpoint, CancellationToken stop)
    {
        var header = await members.RaceAsync(member => _range.ReadHeaderAsync(member, source.Options.WithCancellationToken(stop)));
        return header.ClusterId == checkpoint.SourceClusterId && header.Revision >= checkpoint.Revision
            ? header
            : throw new AgentException(
                AgentFailureReason.MemberRejected,
                $"The source is cluster {header.ClusterId:x} at revision {header.Revision}, but the target mirrors cluster "
                + $"{checkpoint.SourceClusterId:x} at revision {checkpoint.Revision}. Correct the endpoints, or start again with a "
                + "new cluster.");
    }

    /// <summary>Returns the cutover once only its last step remains, and null if a compaction has overtaken the watch.</summary>
    /// <param name="copyFrom">The source's revision, if all keys must be compared.</param>
    /// <remarks>
    /// The cutover compares all keys once more, so that the result does not depend on the earlier watch. In older versions of etcd, a
    /// progress notification can overtake events.
    /// </remarks>
    private async Task<Cutover?> FollowAsync(MirrorWriter writer, long? copyFrom, CancellationToken cancellationToken)
    {
        if (copyFrom is { } revision)
        {
            logger.LogInformation("Copying the keys from revision {Revision} on", revision);
            await writer.CommitAsync(writer.Checkpoint with { Revision = revision, IsCopied = false });
            report(GetProgress(writer.Checkpoint, revision));
        }

        var leases = new LeaseCopy(source, target);
        var late = new LateWrites(leases, members.Time);

        // A copy needs no history, and starts at the current revision: etcd takes up to 100 ms to serve a watch of earlier revisions, and
        // a compaction can overtake it meanwhile. Otherwise, the watch starts as it resumes, at the last applied revision.
        var from = writer.Checkpoint.IsCopied ? writer.Checkpoint.Revision : 0;
        await using var watch = new RevisionWatch(members, _range, from, ReportAsync, cancellationToken) { Retry = WatchRetry };
        var changes = new ChangeFollower(watch, writer, task.Cutover ? late.Add : null);
        if (copyFrom is not null)
        {
            if (!await new KeyCopy(source, target, writer, changes).RunAsync(_range, task.Cutover ? leases.SetKey : null))
                return null;
            await writer.CommitAsync(writer.Checkpoint with { Prefix = _prefix, IsCopied = true });
        }

        if (!task.Cutover)
        {
            await changes.FollowAsync(until: null);
            return null;
        }

        logger.LogInformation("Cutting over at revision {Revision}", writer.Checkpoint.Revision);
        report(GetProgress(writer.Checkpoint, writer.Checkpoint.Revision));
        var users = new AuthCopy(source, target, _prefix);
        var cutover = new Cutover(
            task, users, leases, late, writer, async () => (await ReportAsync(cancellationToken)).Revision, members.Time);
        return await cutover.RunAsync(changes, cancellationToken) ? cutover : null;

        async Task<ResponseHeader> ReportAsync(CancellationToken stop)
        {
            var header = await ReadSourceAsync(writer.Checkpoint, stop);
            var warning = late.HaveStopped || task.IsCopy ? null : "The cutover waits until all writers of the source have stopped.";
            report(GetProgress(writer.Checkpoint, header.Revision) with { Warning = warning });
            return header;
        }
    }

    private async Task<MirrorProgress> CompleteAsync(MirrorWriter writer, Cutover cutover)
    {
        var result = await DescribeResultAsync(GetProgress(writer.Checkpoint, cutover.SourceRevision), cutover.Warnings);
        if (result.Warning is { } warning)
            logger.LogWarning("Completing the cutover with a warning: {Warning}", warning);
        await writer.CompleteAsync();
        return result;
    }

    private async Task<MirrorProgress> DescribeResultAsync(MirrorProgress progress, List<string> warnings)
    {
        var users = await new AuthCopy(source, target).ListUnprotectedUsersAsync();
        if (users is not null && (users.Count > 0 || task.SourceUserDirectory is not null))
            warnings.Add("Authentication is disabled in the new cluster, so every client has full access until you enable it.");
        return progress with
        {
            State = MirrorState.Completed,
            UsersWithoutPassword = [.. (users ?? []).Take(MirrorProgress.UsersMax)],
            Warning = warnings.Count > 0 ? string.Join(' ', warnings) : null,
        };
    }
}
