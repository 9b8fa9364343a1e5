// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.Restoring;

/// <summary>
/// Lists the ways to reach a target, best first. Each plan has an explicit target, so a replay that ends too early is detected.
/// </summary>
/// <param name="backups">The backups, newest first.</param>
internal sealed class ReplayPlanner(
    BackupRepository repository, BackupSafeguards safeguards, IReadOnlyList<StoredBackup> backups, LogArchive archive)
{
    /// <inheritdoc cref="TimeSearch.Present"/>
    public (ulong Index, DateTimeOffset Time)? Present { get; init; }

    /// <param name="named">The backup that the user has named, or null for the newest backup.</param>
    /// <param name="point">The target, or null for exactly the state of the named backup.</param>
    /// <exception cref="AgentException">The point is invalid, or it is a time that the archive does not cover.</exception>
    public async Task<IEnumerable<ReplayPlan>> PlanAsync(StoredBackup? named, RecoveryPoint? point, CancellationToken stop) => point switch
    {
        null => ToIndex(named!.Manifest.LogIndex).OrderBy(plan => plan.Backup.Location != named.Location),
        { Time: null, Revision: null, LogIndex: null } => ToLatest(named),
        { Time: { } time, Revision: null, LogIndex: null } =>
            await ToTimeAsync(time.ToUnixTimeMilliseconds() - (point.Exclusive ? 1 : 0), stop),
        { Time: null, Revision: > 0 and { } revision, LogIndex: null } => ToRevision(revision, point.Exclusive),
        { Time: null, Revision: null, LogIndex: > 0 and { } index } => ToIndex((ulong)(point.Exclusive ? index - 1 : index)),
        _ => throw new AgentException(
            AgentFailureReason.InvalidTask, "The target must be either a time, a positive revision or a positive log index."),
    };

    /// <summary>All plans end at the same index, so an older backup cannot return an older state.</summary>
    private IEnumerable<ReplayPlan> ToLatest(StoredBackup? named)
    {
        var archived = archive.Newest?.Last ?? 0;
        if (backups.All(backup => backup.Manifest.LogIndex <= archived))
            archive.Newest?.CheckHead();
        var newest = named ?? (backups is [var first, ..] ? first : null);
        return ToIndex(Math.Max(newest?.Manifest.LogIndex ?? 0, archived));
    }

    private IEnumerable<ReplayPlan> ToIndex(ulong index) =>
        backups.Where(backup => backup.Manifest.LogIndex <= index).Select(backup => Create(backup, index));

    private async Task<IEnumerable<ReplayPlan>> ToTimeAsync(long unixMs, CancellationToken stop)
    {
        if (await new TimeSearch(repository, safeguards, backups, archive, unixMs) { Present = Present }.RunAsync(stop) is not { } found)
            return [];

        // A replay that passes all candidates can name their revisions.
        var target = new ReplayTarget { LogIndex = found.Last, NotedIndexes = { found.Indexes } };
        return ToIndex(found.Last).Select(plan => plan with { Target = target, Candidates = found }).OrderBy(plan =>
            plan.Backup.Manifest.LogIndex > found.Indexes.First()
            || plan.Reach < found.Last);
    }

    private IEnumerable<ReplayPlan> ToRevision(long revision, bool exclusive)
    {
        // The entry that created the revision is unknown until the replay, but the first backup with that revision gives an upper bound.
        var target = new ReplayTarget { Revision = revision, Exclusive = exclusive };
        var bound = backups.LastOrDefault(backup => backup.Manifest.Revision >= revision)?.Manifest.LogIndex ?? ulong.MaxValue;
        var earlier = backups.Where(backup => backup.Manifest.Revision < revision).Select(backup => Create(backup, target, bound));
        var equal = backups.Where(backup => backup.Manifest.Revision == revision && !exclusive).Reverse().ToList();

        // A backup at the revision has the right keys, but it can contain later changes to leases and users. A replay is more accurate.
        return earlier
            .Where(plan => equal.Count == 0 || plan.Chain?.GetReach(plan.Backup.Manifest.LogIndex) >= bound)
            .Concat(equal.Select(backup => Create(backup, backup.Manifest.LogIndex)));
    }

    private ReplayPlan Create(StoredBackup backup, ulong index) => Create(backup, new ReplayTarget { LogIndex = index }, index);

    private ReplayPlan Create(StoredBackup backup, ReplayTarget target, ulong lastIndex) =>
        new(backup, archive.FindChain(backup.Manifest.LogIndex, backups), target, lastIndex);
}
