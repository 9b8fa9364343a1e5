// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;
using Raft.Consensus;
using Raft.Node;
using Raft.Protocol.V1;
using Raft.Server.Auditing;
using Raft.Server.BackgroundTasks;
using Raft.Server.Limits;
using Raft.Server.Options;
using Raft.Server.Pacing;
using Raft.Server.Space;
using Raft.Storage;
using Raft.Storage.Disk;
using Raft.Storage.Log;
using Raft.Storage.Ordered;
using Raft.Transport;

namespace Raft.Server.Lifecycle;

/// <summary>
/// An initialized member. This class wires together the log, store, node, transport and background tasks. <see cref="MemberConfiguration"/>
/// contains their settings.
/// </summary>
internal sealed class RunningMember : IAsyncDisposable
{
    private readonly ILogger _logger;
    private readonly WriteAheadLog _log;
    private readonly PeerTransport _transport;
    private readonly NodeLoop _loop;
    private readonly WatchLoop _watchLoop;
    private readonly BackgroundTaskRunner _tasks;
    private readonly SpaceKeeper _space;
    private readonly SpaceWait _spaceWait;
    private readonly Channel<Action<Action>> _scans = Channel.CreateUnbounded<Action<Action>>();

    private RunningMember(
        MemberIdentity identity, WriteAheadLog log, RocksStore store, PeerTransport transport, NodeLoop loop, Node.Node node,
        SpaceWait spaceWait, ServerOptions options, LimitTable limits, TimeProvider time, ILoggerFactory loggers)
    {
        (Identity, _log, Store, _transport, _loop, Node) = (identity, log, store, transport, loop, node);
        _logger = loggers.CreateLogger<RunningMember>();
        _watchLoop = new WatchLoop(node.Watches);
        Fleet = new FleetQueue(
            static work => ThreadPool.UnsafeQueueUserWorkItem(static action => action(), work, preferLocal: false), time);
        var processors = Environment.ProcessorCount;
        Pace = new StorePace(() => node.HasQueue || ThreadPool.PendingWorkItemCount > processors, limits.StoreWork, time);
        MemberConfiguration.ReportUse(limits, node, Pace);
        log.Synced = Pace.Delay.Add;
        Hashing = new StateHashing(node, store.Damage, Pace, limits);
        _tasks = new BackgroundTaskRunner(time, _logger);
        _spaceWait = spaceWait;
        _space = new SpaceKeeper(node, store, () => log.SpareBytes, options.QuotaBackendBytes, time, _logger);
        Attributes = new AttributePublisher(
            new MemberAttributes
            {
                MemberId = identity.MemberId,
                Name = options.Name,
                ClientUrls = { options.AdvertiseClientUrls.Select(SettingValues.Canonical) },
            },
            () => node.Members, command => node.ProposeAsync(command));
        Health = new MemberHealth(node, loop, transport, options.ElectionTimeout, _logger);
        Corruption = new CorruptionCheck(node, Hashing, transport, identity.MemberId, loggers.CreateLogger<CorruptionCheck>());
    }

    public MemberIdentity Identity { get; }

    /// <summary>The revision of the restored data if this is the member's first start with it, and otherwise null.</summary>
    public long? RestoredRevision { get; private set; }

    public Node.Node Node { get; }

    public RocksStore Store { get; }

    public StorePace Pace { get; }

    public FleetQueue Fleet { get; }

    public StateHashing Hashing { get; }

    public CorruptionCheck Corruption { get; }

    public MemberHealth Health { get; }

    public StoreRewrites Rewrites => _space.Rewrites;

    /// <summary>Whether the log or the store has found the volume full.</summary>
    public bool IsWaitingForSpace => _spaceWait.IsWaiting;

    public AttributePublisher Attributes { get; }

    /// <inheritdoc cref="WriteAheadLog.SpareBytes"/>
    public long SpareLogBytes => _log.SpareBytes;

    /// <inheritdoc cref="PeerTransport.UnsentSnapshots"/>
    public IEnumerable<(MemberId To, long Bytes)> UnsentSnapshots => _transport.UnsentSnapshots;

    /// <summary>A number that grows with each write and each read.</summary>
    public long Requests => (long)Node.Status.Consensus.Applied.Value + Node.Store.Operations.Ranges;

    public bool HasLeader => Node.Status.Consensus.Leader != MemberId.None;

    /// <summary>Whether the member has a leader and keeps up with it, which is what a client expects when it requires a leader.</summary>
    public bool WorksWithLeader => HasLeader && !Health.TurnsClientsAway;

    /// <summary>Opens the log and the store, and starts participating in the cluster.</summary>
    /// <param name="connections">Connection settings for peers, without the identity.</param>
    /// <param name="directory">The initialized data directory.</param>
    /// <param name="endpoint">Exposes this member to its peers.</param>
    /// <param name="failed">Called when the member cannot continue.</param>
    /// <param name="removed">
    /// Called when this member learns that it has been removed from the cluster. The argument describes how the removal was detected. May
    /// be called more than once, even before this method returns.
    /// </param>
    /// <exception cref="CannotStartException">This member's data may be corrupt.</exception>
    public static async Task<RunningMember> StartAsync(
        ServerOptions options, PeerOptions connections, DataDirectory directory, PeerEndpoint endpoint, Action<Exception> failed,
        Action<string> removed, AuditLog audit, LimitTable limits, TimeProvider time, ILoggerFactory loggers)
    {
        var identity = directory.Identity!;

        // Open the log first, so that corruption is detected before any file is modified. Opening the store immediately starts its
        // recovery.
        var spaceWait = new SpaceWait(loggers.CreateLogger<RunningMember>().WaitingForSpace);
        var (log, recovered) = directory.OpenLog(MemberConfiguration.CreateLogOptions(options) with { SpaceWait = spaceWait });

        // The spare log counts as free space, but the node trims it only once the store is open.
        if (Volume.Of(directory.Path) is var volume && volume.FreeBytes < volume.ReserveBytes)
        {
            log.DropSpare();
        }

        var store = directory.OpenStore(MemberConfiguration.CreateStoreOptions(options) with { SpaceWait = spaceWait });
        if (identity.FormedCluster)
        {
            await InitialState.WriteAsync(store, InitialIdentity.GetMembers(identity));
        }

        var peers = MemberConfiguration.CreatePeerOptions(connections, options, directory);
        var inbox = new NodeInbox(
            identity.ClusterId, store, source => removed($"member {source}"),
            source => failed(LostData.CreateError(identity, options, "was started before", $"member {source}")));
        var transport = new PeerTransport(peers, inbox, loggers.CreateLogger<PeerTransport>());
        var loop = new NodeLoop(options.HeartbeatInterval, log);
        RunningMember? member = null;
        var ports = new NodePorts(log, store, transport, transport, loop.Wake, loop.RunInBackground, failed)
        {
            SpareLog = log,
            LeaseRevoked = audit.AddRevocation,
            Warn = loggers.CreateLogger<RunningMember>().NodeWarning,
            RunScan = scan => member!._scans.Writer.TryWrite(scan),
            PauseCompaction = (work, resume) => member!.Pace.Resume(work, resume),
            SpareLogLost = error => loggers.CreateLogger<RunningMember>().SpareLogLost(error.Message),
            IsDamage = error => DataDamage.IsReportedBy(error)
                || (error is StoreException or { InnerException: StoreException } && store.Damage.IsFound),
            Removed = () => removed("local Raft log"),
            ClusterVersionApplied = version =>
            {
                directory.RaiseClusterVersion(version);
                if (version >= Protocol.ClusterVersion.Compression)
                {
                    store.StartCompressing();
                }

                if (version >= Protocol.ClusterVersion.SegmentNames)
                {
                    log.UseCurrentNames();
                }

                loggers.CreateLogger<RunningMember>().ClusterVersionApplied(directory.ClusterVersion, Protocol.ClusterVersion.Latest);
            },
        };
        var node = new Node.Node(MemberConfiguration.CreateNodeOptions(options, limits, identity), ports, recovered);
        member = new RunningMember(identity, log, store, transport, loop, node, spaceWait, options, limits, time, loggers);
        member._logger.IdentityKnown(identity.MemberId, identity.ClusterId);
        if (identity.FormedCluster && node.Status.Consensus.Last == InitialState.Origin && node.Store.Revision > 1)
        {
            member.RestoredRevision = node.Store.Revision;
        }

        try
        {
            if (options.InitialCorruptCheck && !node.Status.IsRemoved && !store.Damage.IsFound)
            {
                await member.Corruption.CheckBeforeServingAsync(store.SizeBytes.InUse, CancellationToken.None);
            }
        }
        catch (StoreException) when (store.Damage.IsFound)
        {
            // The cluster may need this member's vote; see DamageResponse.
        }
        catch
        {
            await member.DisposeAsync();
            throw;
        }

        // A damaged peer asks for a linearizable hash before it leaves. The same accident may just have hit this member.
        var files = new LostFileCheck(new(directory, log, store), store);
        inbox.Hash = async (request, stop) =>
        {
            await (request.Linearizable ? files.RunAsync(stop) : Task.CompletedTask);
            return await member.Hashing.HandleAsync(request, stop);
        };
        inbox.Attach(node);
        endpoint.Serve(peers, inbox, transport);
        if (node.Status.Consensus.Configuration.Voters.SetEquals([new MemberId(identity.MemberId)]))
        {
            node.Campaign(); // a sole voter does not need to wait for the election timeout
        }

        member._space.Report();
        loop.Start(node, status => member.Fleet.Observe(status.Applied, status.Last.Index));
        member.StartBackgroundTasks(options, directory, time);
        var damage = new DamageResponse(node, store.Damage, transport, failed, time, member._logger);
        member._tasks.StartPeriodic("Checking the files", files.RunAsync, LostFileCheck.Interval);
        member._tasks.Start("Responding to damage", damage.RunAsync);
        return member;
    }

    /// <summary>Returns the state of a standby or a frozen source, with the revision at which it holds.</summary>
    public StandbyStatus DescribeStandby(TimeProvider time)
    {
        using var view = Node.Store.OpenView();
        return new()
        {
            Header = new()
            {
                ClusterId = Identity.ClusterId,
                MemberId = Identity.MemberId,
                Revision = view.Revision,
                RaftTerm = Node.Status.Consensus.Term.Value,
            },
            State = view.Standby,
            NowUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
            CompactedRevision = view.CompactedRevision,
            ClusterVersion = Node.ClusterVersion,
        };
    }

    /// <summary>
    /// Transfers leadership if this member is the leader, rejects new requests, and lets those in flight finish. They need the peers, so
    /// call this before the connections close. Requests that remain after the timeout are rejected.
    /// </summary>
    public async Task PrepareShutdownAsync(TimeSpan timeout)
    {
        using var expiry = new CancellationTokenSource(timeout);
        try
        {
            await Node.PrepareShutdownAsync().WaitAsync(timeout);
            await Node.DrainAsync().WaitAsync(expiry.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _logger.ReadyToStop();
        }
        catch (TimeoutException)
        {
            _logger.StoppingAsLeader(timeout);
        }
        catch (RequestRejectedException)
        {
            // The node has already stopped, so it cannot transfer leadership.
        }

        Node.RejectRequests();
        Store.CancelRewrites();
    }

    /// <summary>
    /// Stops participating in the cluster and rejects all requests in flight. The store stays open until the member is disposed, since
    /// reads may still use it.
    /// </summary>
    public async Task RetireAsync()
    {
        _spaceWait.End();
        Node.Stop();
        Store.CancelRewrites();
        await _tasks.StopAsync();
        await _transport.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _spaceWait.End();
        Store.CancelRewrites();
        await _tasks.StopAsync();
        await _transport.DisposeAsync();
        _loop.Dispose();
        _watchLoop.Dispose();
        Fleet.Dispose();
        _log.Dispose();
        Node.Store.Dispose();
        SaveStore();
        Store.Dispose();
        _tasks.Dispose();
    }

    private void SaveStore()
    {
        try
        {
            Store.FlushLast();
        }
        catch (IOException error)
        {
            _logger.StoreNotSaved(error.Message);
        }
    }

    private void StartBackgroundTasks(ServerOptions options, DataDirectory directory, TimeProvider time)
    {
        var leadership = new LeadershipLog(_logger);
        var tokens = new TokenClock(Node.Store.Tokens, () => HasLeader, Node.ReadBarrierAsync);
        _tasks.StartPeriodic("Checking the space", stop =>
        {
            _space.Check(stop);
            return Task.CompletedTask;
        }, options.HeartbeatInterval);
        _tasks.StartPeriodic("Logging leader changes", () =>
        {
            var status = Node.Status.Consensus;
            leadership.Update(status.Leader, status.Term);
        });
        _tasks.StartPeriodic("Logging ailments", Health.LogChanges);
        _tasks.StartPeriodic("Removing expired tokens", () => Node.Store.Tokens.RemoveExpired(options.AuthTokenTtl));
        _tasks.StartPeriodic("Dating new tokens", tokens.UpdateAsync, options.HeartbeatInterval);
        _tasks.StartPeriodic(
            "Publishing the name and client URLs", _ => HasLeader ? Attributes.PublishAsync() : Task.CompletedTask,
            options.HeartbeatInterval);
        var conversion = new StoreConversion(Node.Store, Store, Rewrites, Node.ConvertStoreAsync, options.QuotaBackendBytes, time, _logger);
        _tasks.StartPeriodic("Converting the store", stop => Store.Damage.IsFound ? Task.CompletedTask : conversion.RunAsync(stop));
        var logEnd = Node.Status.Consensus.Last.Index;
        _tasks.Start(
            "Counting the keys", stop => KeyCounting.RunAsync(Node.Store, Pace, () => Node.Status.Consensus.Applied < logEnd, time, stop));
        _tasks.Start("Marking compacted revisions", async stop =>
        {
            var job = Pace.Begin(patience: TimeSpan.MaxValue, stop);
            await foreach (var scan in _scans.Reader.ReadAllAsync(stop))
            {
                await job.RunAsync(() => scan(job.Yield));
            }
        });
        _tasks.Start(
            "Automatic compaction",
            stop => AutoCompaction.RunAsync(options.AutoCompaction, new NodeCompactionTarget(Node, directory), time, _logger, stop));
        if (options.RaisesClusterVersion)
        {
            _tasks.StartPeriodic(
                "Raising the cluster version",
                stop => Node.Status.IsLeader ? Node.RaiseClusterVersionAsync(stop).WaitAsync(stop) : Task.CompletedTask);
        }

        if (options.CorruptCheckTime > TimeSpan.Zero)
        {
            _tasks.Start("Checking for corruption", stop => Corruption.RunAsync(options.CorruptCheckTime, stop));
        }
    }
}
