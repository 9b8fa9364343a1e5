// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Agent.Mirroring;

/// <summary>Runs the mirror from the target's checkpoint until the cutover is complete or a call fails.</summary>
internal sealed class MirrorAttempt(
    MirrorTask task, MirrorConnection source, MirrorConnection target, Action<MirrorProgress> report, ILogger logger)
{
    private readonly string _prefix = task.Prefix ?? "";
    private readonly MirroredRange _range = MirroredRange.FromPrefix(task.Prefix ?? "");

    public async Task<MirrorProgress> RunAsync(CancellationToken cancellationToken)
    {
        // The source is contacted only if necessary, because it may have been shut down after the cutover.
        if (await MirrorWriter.OpenAsync(target, CreateCheckpointAsync) is not { } writer)
            return await DescribeResultAsync(new(MirrorState.Completed), []);

        var needsCopy = task.Cutover || !writer.Checkpoint.IsCopied || writer.Checkpoint.Prefix != _prefix;
        for (; ; needsCopy = true)
        {
            var revision = await ReadSourceRevisionAsync(writer.Checkpoint);
            var leases = task.Cutover ? new LeaseCopy(source, target) : null;
            if (await FollowAsync(writer, needsCopy ? revision : null, leases, cancellationToken))
                return await CutOverAsync(writer, leases!);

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

    private async Task<MirrorCheckpoint> CreateCheckpointAsync() =>
        new(MirrorCheckpoint.CurrentVersion, (await source.ReadHeaderAsync(_range)).ClusterId, _prefix);

    /// <summary>Rejects a source that has been replaced or reset, because the target may then hold the only copy of the data.</summary>
    private async Task<long> ReadSourceRevisionAsync(MirrorCheckpoint checkpoint)
    {
        var header = await source.ReadHeaderAsync(_range);
        return header.ClusterId == checkpoint.SourceClusterId && header.Revision >= checkpoint.Revision
            ? header.Revision
            : throw new AgentException(
                AgentFailureReason.MemberRejected,
                $"The source is cluster {header.ClusterId:x} at revision {header.Revision}, but the target mirrors cluster "
                + $"{checkpoint.SourceClusterId:x} at revision {checkpoint.Revision}. Correct the endpoints, or start again with a "
                + "new cluster.");
    }

    /// <summary>Returns true once the target is ready for the cutover, and false if a compaction has overtaken the watch.</summary>
    /// <param name="copyFrom">The source's revision, if all keys must be compared.</param>
    /// <remarks>
    /// The cutover compares all keys once more, so that the result does not depend on the earlier watch. In older versions of etcd, a
    /// progress notification can overtake events.
    /// </remarks>
    private async Task<bool> FollowAsync(MirrorWriter writer, long? copyFrom, LeaseCopy? leases, CancellationToken cancellationToken)
    {
        if (copyFrom is { } revision)
        {
            logger.LogInformation("Copying the keys from revision {Revision} on", revision);
            await writer.CommitAsync(writer.Checkpoint with { Revision = revision, IsCopied = false });
            report(GetProgress(writer.Checkpoint, revision));
        }

        Action<Pair>? onPair = leases is null ? null : leases.SetKey;
        using var changes = new ChangeFollower(source, _range, writer, current => report(GetProgress(writer.Checkpoint, current)), onPair);
        if (copyFrom is not null)
        {
            if (!await new KeyCopy(source, target, writer, changes).RunAsync(_range, onPair, cancellationToken))
                return false;
            await writer.CommitAsync(writer.Checkpoint with { Prefix = _prefix, IsCopied = true });
        }

        return task.Cutover || await changes.FollowAsync(long.MaxValue, cancellationToken);
    }

    private async Task<MirrorProgress> CutOverAsync(MirrorWriter writer, LeaseCopy leases)
    {
        var revision = writer.Checkpoint.Revision;
        logger.LogInformation("Cutting over at revision {Revision}", revision);
        report(GetProgress(writer.Checkpoint, revision));

        var warnings = new List<string>();
        if (!await new AuthCopy(source, target).TryRunAsync())
            warnings.Add("Users and roles were not copied, because the mirror lacks the root role. Create them and enable authentication.");
        else if (_prefix.Length == 0)
            await leases.AddLeasesWithoutKeysAsync();

        await writer.CommitAsync(writer.Checkpoint with { IsFinishing = true });
        if (await leases.RunAsync(writer) is > 0 and var deleted)
            warnings.Add($"Leases ended in the source during the cutover; number of deleted keys: {deleted}.");
        var latest = await ReadSourceRevisionAsync(writer.Checkpoint);
        if (latest > revision)
            warnings.Add($"The source changed during the cutover; its revisions {revision + 1} to {latest} were not copied.");

        var result = await DescribeResultAsync(GetProgress(writer.Checkpoint, latest), warnings);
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
