// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Members;
using Raft.Agent.Restoring;
using Raft.AgentApi;
using Raft.Client;
using Raft.Client.Commands;
using Raft.Client.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>
/// Runs an <see cref="ImportTask"/>. A watch that starts before the snapshot collects the later revisions, so no compaction can overtake
/// the import. The member stays uninitialized until it has all data, so an incomplete import cannot be promoted.
/// </summary>
internal sealed class Importer(ImportTask task, Action<AgentStatus> report, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan HandOverTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan HandOverInterval = TimeSpan.FromMilliseconds(100);

    private readonly Spool _spool = new(task.ScratchDirectory);
    private readonly ProgressLog _log = new(time, logger);

    /// <summary>After the import, it has the watch.</summary>
    public StandbyLink Link { get; } = new(task.Follow, time, logger);

    /// <summary>Whether the source has passed the checks, so that a failure is worth another attempt.</summary>
    public bool HasBegun { get; private set; }

    /// <returns>Null if an earlier attempt has already initialized the member.</returns>
    public async Task<RestoreResult?> RunAsync(CancellationToken stop)
    {
        using var channel = task.Member.Open(task.Member.Endpoints.Single());
        var member = new Bootstrap.BootstrapClient(channel);
        var identity = await member.IdentityAsync(new(), StandbyCluster.Options(stop));
        if ((identity.ClusterId, identity.MemberId) == (task.ClusterId, task.MemberId))
            return null;

        var start = await CheckSourceAsync(stop);
        HasBegun = true;
        try
        {
            return await ImportAsync(member, start, stop);
        }
        catch (Exception error) when (error is HistoryCompactedException or StallException)
        {
            throw new AgentException(AgentFailureReason.SourceUnusable, $"The import has lost its watch: {error.Message}.");
        }
    }

    /// <summary>
    /// For a Job, which cannot pass its watch on: applies further revisions until the agent that follows has caught up. A failure only
    /// leaves more to that agent.
    /// </summary>
    public async Task HandOverAsync(CancellationToken stop)
    {
        if (!HasBegun)
            return;

        using var idle = new CancellationTokenSource(HandOverTimeout, time);
        using var stopping = stop.Register(idle.Cancel);
        try
        {
            if ((await SourceFollower.AwaitStandbyAsync(Link, idle.Token)).Header.ClusterId == task.ClusterId)
                await Together.RunAsync(ended => AwaitFollowerAsync(idle, ended), [CopyAsync], idle.Token);
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            logger.LogInformation("Ending the import before an agent follows: {Cause}", error.Message);
        }

        Task CopyAsync(CancellationToken ended) => new Retry { Time = time }.RunAsync(() => Link.Revisions.RunAsync(ended), ended);
    }

    public async ValueTask DisposeAsync()
    {
        await Link.DisposeAsync();
        _spool.Dispose();
    }

    private async Task<RestoreResult> ImportAsync(Bootstrap.BootstrapClient member, RestoreStart start, CancellationToken stop)
    {
        // After a linearizable read on the same connection, the snapshot has at least the revision at which the watch starts.
        var origin = Link.Source.Members.CurrentMember;
        using var channel = origin.Open();
        var state = await Link.Source.ReadAsync(channel.CreateCallInvoker(), stop);
        state.Require(start.Source.ClusterId, start.Source.HistoryId);
        var feed = new RevisionFeed(Link.Source, state, state.Revision, Link.Findings, _spool);
        Link.Revisions.Adopt(feed);
        await feed.Queue.WaitAsync(stop);

        logger.LogInformation("Importing {Size} from {Url}", TenantTables.Bytes(start.SnapshotBytes), origin.Url);
        var end = new RestoreEnd { RootUser = task.RootUser ?? "" };
        using var call = new RestoreCall(member, (task.ClusterId, task.MemberId), end, $"the snapshot of {origin.Url}", Report, stop);
        await call.SendSnapshotAsync(start, Link.Source.ReadSnapshotAsync(channel.CreateCallInvoker(), stop));
        await SendRevisionsAsync(call, feed.Queue, state, stop);
        if (!UsersVersion.Decode(start.Source.UsersVersion).IsEnabled && await Link.SourceUsers.IsEnabledAsync(stop))
            throw new AgentException(AgentFailureReason.SourceUnusable, "The source has enabled authentication during the import.");

        var response = await call.CompleteAsync();
        logger.LogInformation("Imported the source up to revision {Revision}", response.Revision);
        return new(origin.Url.AbsoluteUri, LogIndex: 0, response.Revision);
    }

    /// <summary>Waits for the source's current revision. If the watch has broken for good, the member is then still empty.</summary>
    private async Task SendRevisionsAsync(RestoreCall call, RevisionQueue queue, SourceState first, CancellationToken stop)
    {
        var retry = Link.Findings.RetryOf("read the source");
        var current = (await retry.RunAsync(() => Link.Source.ReadAsync(first, stop), stop)).Revision;
        for (var sent = first.Revision; sent < current || !queue.IsEmpty;)
        {
            await queue.WaitAsync(stop);
            if (queue.Take() is not { Revisions: [.., var last] } changes)
                continue;

            await retry.RunAsync(() => Link.Leases.AddToAsync(changes, stop), stop);
            await call.SendChangesAsync(changes);
            Link.Leases.NoteApplied(changes);
            sent = last.HasMore ? last.Revision - 1 : last.Revision;
            _log.Note(() => $"Imported the snapshot, and the later writes up to revision {sent}");
        }
    }

    private void Report(AgentStatus status)
    {
        report(status);
        _log.Note(() => $"Imported {TenantTables.Bytes(status.Restore!.Bytes)} of {TenantTables.Bytes(status.Restore.TotalBytes)}");
    }

    private async Task AwaitFollowerAsync(CancellationTokenSource idle, CancellationToken stop)
    {
        var (revision, hasCaughtUp) = (0L, false);
        while (true)
        {
            // The import has set both times to the same value. Only an agent that watches the source changes the first.
            var status = await new Retry { Time = time }.RunAsync(() => Link.Standby.ReadAsync(stop), stop);
            if (status.State.CurrentUnixMs != status.State.PhaseUnixMs)
                return;

            hasCaughtUp |= Link.Revisions.IsIdle;
            if (!hasCaughtUp && status.Header.Revision > revision)
                idle.CancelAfter(HandOverTimeout);
            revision = status.Header.Revision;
            await Task.Delay(HandOverInterval, time, stop);
        }
    }

    private async Task<RestoreStart> CheckSourceAsync(CancellationToken stop)
    {
        var source = Link.Source;
        try
        {
            var state = await source.ReadFirstAsync(stop);
            await source.CallAsync((member, options) => new Auth.AuthClient(member).UserListAsync(new(), options), stop);
            var alarms = await new SourceFreeze(source, Link.Standby, Link.Findings, logger).ListAllAlarmsAsync(state, stop);
            if (state.Own is { State.Serves: false } || alarms.Exists(static alarm => alarm.Alarm == AlarmType.Corrupt))
                throw new AgentException(AgentFailureReason.SourceUnusable, "The source is a standby, is frozen, or has a CORRUPT alarm.");

            var size = await source.ReadMemberStatusAsync(stop);
            var description = new RestoreSource
            {
                ClusterId = state.Header.ClusterId,
                HistoryId = state.HistoryId,
                BytesInUse = size.DbSizeInUse,
                UsersVersion = (await Link.SourceUsers.ReadVersionAsync(known: default, stop)).Encoded,
                IsEtcd = state.IsEtcd,
            };
            return new() { Format = RestoreStart.Types.Format.Source, SnapshotBytes = size.DbSize, Source = description };
        }
        catch (RpcException error)
        {
            throw SourceCluster.Unusable(error);
        }
    }
}
