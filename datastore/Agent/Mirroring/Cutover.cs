// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Members;
using Raft.AgentApi;

namespace Raft.Agent.Mirroring;

/// <summary>Follows the last comparison of the keys: copies the users and the leases, and any writes that arrive meanwhile.</summary>
/// <param name="readRevisionAsync">Returns the source's current revision.</param>
internal sealed class Cutover(
    MirrorTask task, AuthCopy users, LeaseCopy leases, LateWrites late, MirrorWriter writer, Func<Task<long>> readRevisionAsync,
    TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public List<string> Warnings { get; } = [];

    /// <summary>The source's revision at the last check.</summary>
    public long SourceRevision { get; private set; }

    /// <returns>False if a compaction has overtaken the watch.</returns>
    public async Task<bool> RunAsync(ChangeFollower changes, CancellationToken stop)
    {
        if (task.IsCopy)
        {
            var revision = writer.Checkpoint.Revision;
            await CopyUsersAndLeasesAsync();
            SourceRevision = await readRevisionAsync();
            if (SourceRevision > revision)
                Warnings.Add($"The source changed during the cutover; its revisions {revision + 1} to {SourceRevision} were not copied.");
            return true;
        }

        // A late write lacks its lease, so the leases are copied again after it.
        long written;
        do
        {
            if (!await WaitForWritersAsync(changes, stop))
                return false;
            written = late.Count;
            await CopyUsersAndLeasesAsync();
            if (!await CatchUpAsync(changes))
                return false;
        }
        while (late.Count > written);
        return true;
    }

    private async Task<bool> WaitForWritersAsync(ChangeFollower changes, CancellationToken stop)
    {
        while (await CatchUpAsync(changes))
        {
            if (late.HaveStopped)
                return true;
            await Task.Delay(PollInterval, time, stop);
        }

        return false;
    }

    private async Task<bool> CatchUpAsync(ChangeFollower changes)
    {
        SourceRevision = await readRevisionAsync();
        return await changes.FollowAsync(until: SourceRevision);
    }

    private async Task CopyUsersAndLeasesAsync()
    {
        Warnings.Clear();
        if (!await users.TryRunAsync())
            Warnings.Add("Users and roles were not copied, because the mirror lacks the root role. Create them and enable authentication.");
        else if (string.IsNullOrEmpty(task.Prefix))
            await leases.AddLeasesWithoutKeysAsync();

        await writer.CommitAsync(writer.Checkpoint with { IsFinishing = true });
        if (await leases.RunAsync(writer) is > 0 and var deleted)
            Warnings.Add($"Leases ended in the source during the cutover; number of deleted keys: {deleted}.");
    }
}
