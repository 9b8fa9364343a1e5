// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.Restoring;

/// <summary>
/// Lists the ways to reach a target, best first. Each plan has an explicit target, so a replay that ends too early is detected.
/// </summary>
/// <param name="backups">The backups, newest first.</param>
internal sealed class ReplayPlanner(IReadOnlyList<StoredBackup> backups, LogArchive archive)
{
    /// <param name="named">The backup that the user has named, or null for the newest backup.</param>
    /// <param name="point">The target, or null for exactly the state of the named backup.</param>
    public IEnumerable<ReplayPlan> Plan(StoredBackup? named, RecoveryPoint? point) => point switch
    {
        null => ToIndex(named!.Manifest.LogIndex).OrderBy(plan => plan.Backup.Location != named.Location),
        { Time: null, Revision: null, LogIndex: null } => ToLatest(named),
        { Time: { } time, Revision: null, LogIndex: null } => ToTime(time.ToUnixTimeMilliseconds() - (point.Exclusive ? 1 : 0)),
        { Time: null, Revision: > 0 and { } revision, LogIndex: null } => ToRevision(revision, point.Exclusive),
        { Time: null, Revision: null, LogIndex: > 0 and { } index } => ToIndex((ulong)(point.Exclusive ? index - 1 : index)),
        _ => throw new AgentException(
            AgentFailureReason.InvalidTask, "The target must be either a time, a positive revision or a positive log index."),
    };

    /// <remarks>
    /// Plans a restore of the latest state. Unless a backup is named, the plans can end at different indexes, but each one replays the
    /// archive to its end.
    /// </remarks>
    private IEnumerable<ReplayPlan> ToLatest(StoredBackup? named)
    {
        var archived = archive.Newest?.Last ?? 0;
        if (backups.All(backup => backup.Manifest.LogIndex <= archived))
            archive.Newest?.CheckHead();
        return named is null
            ? backups.Select(backup => Create(backup, Math.Max(backup.Manifest.LogIndex, archived)))
            : ToIndex(Math.Max(named.Manifest.LogIndex, archived));
    }

    private IEnumerable<ReplayPlan> ToIndex(ulong index) =>
        backups.Where(backup => backup.Manifest.LogIndex <= index).Select(backup => Create(backup, index));

    private IEnumerable<ReplayPlan> ToTime(long unixMs) => backups
        .Where(backup => backup.Manifest.Clock.ToUnixTimeMilliseconds() <= unixMs)
        .Select(backup => Create(backup, new ReplayTarget { TimeUnixMs = unixMs }, ulong.MaxValue));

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
