// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;
using Raft.Server.Settings;
using Raft.Server.Upkeep;
using Raft.Server.Upkeep.Migration;
using Raft.Server.Upkeep.Space;
using Raft.Storage;

namespace Raft.Server.Lifecycle.Running;

/// <summary>The schedule of a member's background tasks.</summary>
internal static class MemberTasks
{
    /// <param name="scans">The scans that the node requests for its history compactions.</param>
    public static void Start(
        RunningMember member, ServerOptions options, DataDirectory directory, ChannelReader<Action<Action>> scans, TimeProvider time,
        ILogger logger)
    {
        var (node, tasks) = (member.Node, member.Tasks);
        var leadership = new LeadershipLog(logger);
        var tokens = new TokenClock(node.Store.Tokens, () => member.HasLeader, node.ReadBarrierAsync);
        tasks.Start("Catching up", member.Start.RunAsync);
        tasks.Start("Announcing changes of access", member.AccessChanges.RunAsync);
        tasks.StartPeriodic("Checking the space", stop =>
        {
            member.Space.Check(stop);
            return Task.CompletedTask;
        }, options.HeartbeatInterval);
        tasks.StartPeriodic("Logging leader changes", () =>
        {
            var status = node.Status.Consensus;
            leadership.Update(status.Leader, status.Term);
        });
        tasks.StartPeriodic("Logging ailments", member.Health.LogChanges);
        tasks.StartPeriodic("Removing expired tokens", () => node.Store.Tokens.RemoveExpired(options.AuthTokenTtl));
        tasks.StartPeriodic("Dating new tokens", tokens.UpdateAsync, options.HeartbeatInterval);
        tasks.StartPeriodic(
            "Publishing the name and client URLs", _ => member.HasLeader ? member.Attributes.PublishAsync() : Task.CompletedTask,
            options.HeartbeatInterval);
        var conversion = new StoreConversion(
            node.Store, member.Files, member.Rewrites, node.ConvertStoreAsync, options.QuotaBackendBytes, time, logger);
        tasks.StartPeriodic(
            "Converting the store", stop => member.Files.Damage.IsFound ? Task.CompletedTask : conversion.RunAsync(stop));
        var logEnd = node.Status.Consensus.Last.Index;
        tasks.Start(
            "Counting the keys",
            stop => KeyCounting.RunAsync(node.Store, member.Pace, () => node.Status.Consensus.Applied < logEnd, time, stop));
        tasks.Start("Marking compacted revisions", async stop =>
        {
            var job = member.Pace.Begin(yieldTime: TimeSpan.MaxValue, stop);
            await foreach (var scan in scans.ReadAllAsync(stop))
            {
                await job.RunAsync(() => scan(job.Yield));
            }
        });
        tasks.Start(
            "Automatic compaction",
            stop => AutoCompaction.RunAsync(
                options.AutoCompaction, new NodeCompactionTarget(node, member.Actions, directory), time, logger, stop));

        // A migrated member already reports the oldest version, so no operator or agent would raise the version in its store.
        tasks.StartPeriodic("Raising the cluster version", stop =>
            node.Status.IsLeader && (options.RaisesClusterVersion || node.IsMigrating)
                ? member.Actions.RaiseClusterVersionAsync(stop)
                : Task.CompletedTask);

        if (options.CorruptCheckTime > TimeSpan.Zero)
        {
            tasks.Start("Checking for corruption", stop => member.Corruption.RunAsync(options.CorruptCheckTime, stop));
        }
    }
}
