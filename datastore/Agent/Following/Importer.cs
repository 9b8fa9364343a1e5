// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Members;
using Raft.Agent.Restoring;
using Raft.AgentApi;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>
/// Runs an <see cref="ImportTask"/>. A watch that starts before the snapshot collects the later revisions, so no compaction can overtake
/// the import. The member stays uninitialized until it has all data, so an incomplete import cannot be promoted.
/// </summary>
internal sealed class Importer(ImportTask task, Action<AgentStatus> report, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan HandOverTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan HandOverInterval = TimeSpan.FromMilliseconds(100);

    private readonly SourceCluster _source = new(task.Follow.Source.OpenAll(task.Follow.SourceUserDirectory));
    private readonly StandbyCluster _standby = new(task.Follow.Standby.OpenAll());
    private readonly FileStream _file = CreateSpool(task.ScratchDirectory);
    private SourceWatch? _watch;
    private RevisionQueue? _queue;

    /// <summary>Whether the source has passed the checks, so that a failure is worth another attempt.</summary>
    public bool HasBegun => _watch is not null;

    private LeaseSync Leases => field ??= new(_source, _standby);

    /// <returns>Null if an earlier attempt has already initialized the member.</returns>
    public async Task<RestoreResult?> RunAsync(CancellationToken stop)
    {
        using var channel = task.Member.Open(task.Member.Endpoints.Single());
        var member = new Bootstrap.BootstrapClient(channel);
        var identity = await member.IdentityAsync(new(), StandbyCluster.Options(stop));
        if ((identity.ClusterId, identity.MemberId) == (task.ClusterId, task.MemberId))
            return null;

        var (state, start) = await CheckSourceAsync(stop);
        var origin = _source.Members.CurrentMember;
        _queue = new(new DriveInfo(task.ScratchDirectory).AvailableFreeSpace / 2, _file);
        _watch = new(origin, state, state.Revision + 1, _queue);
        await _watch.Created.WaitAsync(stop);

        logger.LogInformation("Importing {Bytes} bytes from {Url}", start.SnapshotBytes, origin.Url);
        var end = new RestoreEnd { RootUser = task.RootUser ?? "" };
        using var call = new RestoreCall(member, (task.ClusterId, task.MemberId), end, $"the snapshot of {origin.Url}", report, stop);
        using (var snapshot = new Maintenance.MaintenanceClient(_source.Members).Snapshot(new(), cancellationToken: stop))
            await call.SendSnapshotAsync(start, snapshot.ResponseStream.ReadAllAsync(stop).Select(static chunk => chunk.Blob.Memory));
        while (_queue.TryTake() is { } changes)
            await Leases.SendAsync(changes, call.SendChangesAsync, stop);

        var response = await call.CompleteAsync();
        logger.LogInformation("Imported the source up to revision {Revision}", response.Revision);
        return new(origin.Url.AbsoluteUri, LogIndex: 0, response.Revision);
    }

    /// <summary>Applies further revisions until the agent that follows has caught up. A failure only leaves more to that agent.</summary>
    public async Task HandOverAsync(CancellationToken stop)
    {
        using var idle = CancellationTokenSource.CreateLinkedTokenSource(stop);
        idle.CancelAfter(HandOverTimeout);
        try
        {
            for (var hasCaughtUp = false; _queue is not null; await Task.Delay(HandOverInterval, idle.Token))
            {
                // The first report with a lag moves the one time beyond the other.
                var status = await SourceFollower.AwaitStatusAsync(_standby, new(new(), logger), idle.Token);
                if (status.Header.ClusterId != task.ClusterId || status.State.CurrentUnixMs != status.State.PhaseUnixMs)
                    return;

                while (_queue.TryTake() is { } changes)
                {
                    await Leases.SendAsync(changes, next => _standby.ApplyAsync(status, next, idle.Token), idle.Token);
                    if (!hasCaughtUp)
                        idle.CancelAfter(HandOverTimeout);
                }

                hasCaughtUp = true;
            }
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            logger.LogInformation("Ending the import before an agent follows: {Cause}", error.Message);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_watch is not null)
            await _watch.DisposeAsync();
        await _file.DisposeAsync();
        _source.Dispose();
        _standby.Dispose();
    }

    /// <summary>The file has no name while it holds data, so even a killed agent leaves nothing behind.</summary>
    private static FileStream CreateSpool(string directory)
    {
        using var folder = new ScratchFolder(directory);
        return new(Path.Combine(folder.Path, "revisions"), FileMode.CreateNew, FileAccess.ReadWrite, FileShare.Delete);
    }

    private async Task<(SourceState State, RestoreStart Start)> CheckSourceAsync(CancellationToken stop)
    {
        try
        {
            await _source.Members.CallAsync(member => new Auth.AuthClient(member).UserListAsync(new(), SourceCluster.Options(stop)));
            var (users, state) = (await _source.ReadUsersVersionAsync(stop), await _source.ReadAsync(stop));
            if (state.Own is { State.Serves: false } || (await _source.ListAlarmsAsync(state, stop)).Exists(IsCorrupt))
                throw new AgentException(AgentFailureReason.SourceUnusable, "The source is a standby, is frozen, or has a CORRUPT alarm.");

            var size = await new Maintenance.MaintenanceClient(_source.Members).StatusAsync(new(), SourceCluster.Options(stop));
            var source = new RestoreSource
            {
                ClusterId = state.Header.ClusterId,
                BytesInUse = size.DbSizeInUse,
                UsersVersion = users,
                IsEtcd = state.IsEtcd,
            };
            return (state, new() { Format = RestoreStart.Types.Format.Source, SnapshotBytes = size.DbSize, Source = source });
        }
        catch (RpcException error)
        {
            var failure = error.ToFailure();
            var remedy = failure.Reason == AgentFailureReason.MemberRejected
                ? "Check the source's user and password. It needs the root role; without that, use the mirror"
                : "Check the source's endpoints and certificates";
            throw new AgentException(
                AgentFailureReason.SourceUnusable, $"Cannot read the source. {failure.Message.TrimEnd('.')}. {remedy}.");
        }

        static bool IsCorrupt(AlarmMember alarm) => alarm.Alarm == AlarmType.Corrupt;
    }
}
