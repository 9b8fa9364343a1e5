// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node;
using Raft.Protocol.V1;
using Raft.Server.Lifecycle.Starting;
using Raft.Server.Limits;
using Raft.Server.Limits.Pacing;
using Raft.Server.Logs.Audit;
using Raft.Server.Settings;
using Raft.Server.Upkeep;
using Raft.Server.Upkeep.Corruption;
using Raft.Server.Upkeep.Space;
using Raft.Serving;
using Raft.Storage;
using Raft.Storage.Disk;
using Raft.Storage.Log;
using Raft.Storage.Ordered;
using Raft.Transport;

namespace Raft.Server.Lifecycle.Running;

/// <summary>Owns the components of an initialized member, and stops them in order. <see cref="MemberStart"/> creates it.</summary>
internal sealed class RunningMember : IAsyncDisposable
{
    private readonly ILogger _logger;
    private readonly WriteAheadLog _log;
    private readonly PeerTransport _transport;
    private readonly NodeLoop _loop;
    private readonly WatchLoop _watchLoop;
    private readonly SpaceWait _spaceWait;
    private readonly Lock _saving = new();

    /// <summary>Whether the store has been saved for the last time, and may be closed. Guarded by <see cref="_saving"/>.</summary>
    private bool _isStoreSaved;

    public RunningMember(
        MemberIdentity identity, WriteAheadLog log, RocksStore files, PeerTransport transport, NodeLoop loop, Node.Node node,
        SpaceWait spaceWait, ServerOptions options, LimitTable limits, AuditLog audit, TimeProvider time, ILoggerFactory loggers)
    {
        (Identity, _log, Files, _transport, _loop, Node) = (identity, log, files, transport, loop, node);
        _logger = loggers.CreateLogger<RunningMember>();
        _watchLoop = new WatchLoop(node.Watches);
        Fleet = new FleetQueue(
            static work => ThreadPool.UnsafeQueueUserWorkItem(static action => action(), work, preferLocal: false),
            limits.WideChanges, time);
        var processors = Environment.ProcessorCount;
        Pace = new StorePace(() => node.HasQueue || ThreadPool.PendingWorkItemCount > processors, limits.StoreWork, time);
        MemberConfiguration.ReportUse(limits, node, Pace, Fleet);
        log.Synced = Pace.Delay.Add;
        Hashing = new StateHashing(node, files.Damage, Pace, limits);
        Tasks = new BackgroundTaskRunner(time, _logger);
        _spaceWait = spaceWait;
        Actions = new OwnActions(node, audit);
        Space = new SpaceKeeper(node, Actions, files, () => log.SpareBytes, options, time, _logger);
        Attributes = new AttributePublisher(
            new MemberAttributes
            {
                MemberId = identity.MemberId,
                Name = options.Name,
                ClientUrls = { options.AdvertiseClientUrls.Select(SettingValues.Canonical) },
            },
            () => node.Members, command => node.ProposeAsync(command));
        Health = new MemberHealth(node, loop, transport, options.ElectionTimeout, _logger);
        Start = new StartProgress(
            node, new RestoreCompletion(node, Actions, time), () => IsWaitingForSpace || Space.IsFull, options, time, _logger);
        AccessChanges = new AccessChanges(node.Store);
        Corruption = new CorruptionCheck(node, Actions, Hashing, transport, identity.MemberId, loggers.CreateLogger<CorruptionCheck>());
    }

    public MemberIdentity Identity { get; }

    /// <summary>The revision of the restored data if this is the member's first start with it, and otherwise null.</summary>
    public long? RestoredRevision { get; init; }

    public Node.Node Node { get; }

    /// <summary>The replicated state: keys, leases, users and alarms.</summary>
    public ConcurrentStore Store => Node.Store;

    /// <summary>The files that hold the <see cref="Store"/>.</summary>
    public RocksStore Files { get; }

    public StorePace Pace { get; }

    public FleetQueue Fleet { get; }

    public StateHashing Hashing { get; }

    public CorruptionCheck Corruption { get; }

    public MemberHealth Health { get; }

    public StartProgress Start { get; }

    public AccessChanges AccessChanges { get; }

    public BackgroundTaskRunner Tasks { get; }

    public OwnActions Actions { get; }

    public SpaceKeeper Space { get; }

    public StoreRewrites Rewrites => Space.Rewrites;

    /// <summary>Whether the log or the store has found the volume full.</summary>
    public bool IsWaitingForSpace => _spaceWait.IsWaiting;

    public AttributePublisher Attributes { get; }

    /// <inheritdoc cref="WriteAheadLog.SpareBytes"/>
    public long SpareLogBytes => _log.SpareBytes;

    /// <inheritdoc cref="PeerTransport.UnsentSnapshots"/>
    public IEnumerable<(MemberId To, long Bytes)> UnsentSnapshots => _transport.UnsentSnapshots;

    /// <summary>The IDs of this member's data directory and of those of its peers, by member ID.</summary>
    public Dictionary<ulong, ulong> Directories => new(_transport.KnownDirectories) { [Identity.MemberId] = Identity.DirectoryId };

    /// <summary>Null if an earlier release has formed the cluster. A record in its data is then that of another cluster.</summary>
    public HistoryRecord? History => Node.History is var record && record.ClusterId == Identity.ClusterId ? record : null;

    /// <inheritdoc cref="NodeLoop.LateHeartbeats"/>
    public long LateHeartbeats => _loop.LateHeartbeats;

    /// <summary>A number that grows with each write and each read.</summary>
    public long Requests => (long)Node.Status.Consensus.Applied.Value + Store.Operations.Ranges;

    public bool HasLeader => Node.Status.Consensus.Leader != MemberId.None;

    /// <summary>Whether the member has a leader and keeps up with it, which is what a client expects when it requires a leader.</summary>
    public bool WorksWithLeader => HasLeader && !Health.TurnsClientsAway;

    /// <summary>Transfers leadership if this member is the leader. The member keeps serving requests.</summary>
    public async Task ResignAsync(TimeSpan timeout)
    {
        try
        {
            await Node.ResignAsync().WaitAsync(timeout);
        }
        catch (TimeoutException)
        {
            _logger.StoppingAsLeader(timeout);
        }
        catch (RequestRejectedException)
        {
            // The node has already stopped, so it cannot transfer leadership.
        }
    }

    /// <summary>
    /// Rejects new requests, and lets those in flight finish. They need the peers, so call this before the connections close. Requests
    /// that remain after the timeout are rejected.
    /// </summary>
    public async Task DrainAsync(CancellationToken timeout)
    {
        await Node.DrainAsync().WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Node.RejectRequests();
        Files.CancelRewrites();
        _logger.ReadyToStop();
    }

    /// <summary>
    /// Stops participating in the cluster and rejects all requests in flight. The store stays open until the member is disposed, since
    /// reads may still use it.
    /// </summary>
    public async Task RetireAsync()
    {
        _spaceWait.End();
        Node.Stop();
        Files.CancelRewrites();
        await Tasks.StopAsync();
        await _transport.DisposeAsync();
    }

    public ValueTask DisposeAsync() => CloseAsync(new StopProgress());

    /// <summary>Disposes of the member, and reports each step.</summary>
    public async ValueTask CloseAsync(StopProgress progress)
    {
        progress.Step = "stopping the background tasks";
        _spaceWait.End();
        Files.CancelRewrites();
        await Tasks.StopAsync();

        progress.Step = "closing the connections to the other members";
        await _transport.DisposeAsync();

        progress.Step = "stopping the event loop";
        _loop.Dispose();

        progress.Step = "stopping the watches";
        _watchLoop.Dispose();
        Fleet.Dispose();

        progress.Step = "closing the Raft log";
        _log.Dispose();

        progress.Step = "saving the store";
        Store.Dispose();
        lock (_saving)
        {
            SaveStore();
            _isStoreSaved = true;
        }

        progress.Step = "closing the store";
        Files.Dispose();
        Tasks.Dispose();
    }

    /// <summary>Makes the applied writes durable in the store, however long that takes. Thread-safe.</summary>
    public void SaveStore()
    {
        lock (_saving)
        {
            if (_isStoreSaved)
            {
                return;
            }

            try
            {
                Files.FlushLast();
            }
            catch (IOException error)
            {
                _logger.StoreNotSaved(error.Message);
            }
        }
    }
}
