// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Client.Commands;
using Raft.Operator.Api;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

/// <summary>Draws the listings of the stores. They can be an hour old, so the RaftBackups and the schedules update them.</summary>
internal sealed class StoredTimelines(string @namespace, List<RaftBackup> backups, IEnumerable<RaftBackupSchedule> schedules)
{
    public void Print(List<StoredState> stored)
    {
        foreach (var name in stored.GroupBy(state => (state.Store, state.Cluster.Namespace, state.Cluster.Name)))
        {
            var title = Terminal.Clean($"Timeline of {name.Key.Namespace}/{name.Key.Name} in store {name.Key.Store}");
            Console.WriteLine($"\n{BackupTimeline.Draw(title, [.. name.Select(ToBar)])}");
        }

        if (stored.Count > 0)
            Console.WriteLine($"\n{BackupTimeline.Legend}");
    }

    private static DateTimeOffset Utc(DateTime time) => time.ToUniversalTime();

    private TimelineBar ToBar(StoredState state)
    {
        var history = state.Cluster;
        var folder = new ClusterLocation(history.Namespace, history.Name, history.ClusterId);
        var known =
            from backup in backups
            where backup.Status.Store == state.Store && BackupLocation.TryParse(backup.Status.Path)?.Cluster == folder
            select backup.Status.CompletedAt;
        DateTime[] times = [history.FirstBackupAt, history.LastBackupAt, .. known.OfType<DateTime>()];
        return new(Terminal.Clean(history.ClusterId), [.. times.Select(Utc)], FindPeriods(state))
        {
            Parent = history.Parent is { } parent ? Terminal.Clean(parent) : null,
            ForkAt = history.ForkAt is { } fork ? Utc(fork) : null,
            IsLatest = history.Latest == true,
        };
    }

    private List<(DateTimeOffset From, DateTimeOffset To)> FindPeriods(StoredState state)
    {
        var history = state.Cluster;
        var current =
            from schedule in schedules
            where (history.Namespace, history.Name, state.Store) == (@namespace, schedule.Spec.ClusterRef.Name, schedule.Spec.StoreRef.Name)
            where schedule.Status.ClusterId == history.ClusterId
            select schedule.Status.Recoverable;

        List<(DateTimeOffset From, DateTimeOffset To)> periods = [];
        foreach (var range in current.Concat(history.Ranges ?? []).Append(history.Recoverable).OrderBy(range => range?.From))
        {
            if (range is not { From: { } from, To: { } to })
                continue;
            if (periods is not [.., var last] || Utc(from) > last.To)
                periods.Add((Utc(from), Utc(to)));
            else if (Utc(to) > last.To)
                periods[^1] = (last.From, Utc(to));
        }

        return periods;
    }
}
