// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Applying;
using Raft.Node.Inputs;
using Raft.Node.Leadership;
using Raft.Node.Leases;
using Raft.Node.Membership;
using Raft.Node.Migration;
using Raft.Node.Ports;
using Raft.Node.Requests;
using Raft.Node.Snapshots;
using Raft.Protocol.V1;
using Raft.Serving;
using Raft.Serving.Watching;

namespace Raft.Node;

/// <summary>
/// Connects the consensus core to the log, the peers and the store. Each iteration processes the posted inputs, and then the output of
/// the consensus core. Iterations never run concurrently, so the components need no locks. Other code only posts inputs to the
/// <see cref="Inbox"/>, either directly or through the components' asynchronous methods.
/// </summary>
internal sealed class EventLoop
{
    /// <summary>
    /// Threshold for <see cref="HasQueue"/>, applied to both the pending request count and the last apply batch size.
    /// </summary>
    private const int LightLoadMax = 2;

    /// <summary>Requests in flight get the time for an election, in election timeouts. Without a quorum, more is useless.</summary>
    private const int DrainTimeouts = 3;

    private readonly NodePorts _ports;
    private readonly int _drainTicks;
    private readonly TickClock _clock = new();
    private readonly RequestIntake _intake;
    private readonly ProposalQueue _proposalQueue = new();
    private readonly LeaderProbe _leaderProbe;
    private readonly StoreHalt _halt;
    private readonly Applier _applier;
    private readonly ApplyQueue _applyQueue;
    private readonly LeaseExpiry _leaseExpiry;
    private readonly LogCompactor _logCompactor;
    private readonly SnapshotInstaller _snapshotInstaller;
    private readonly Outbox _outbox;
    private readonly Queue<PendingCall<bool>> _awaitingStatus = new();

    private NodeStatus _status;
    private MemberId _lastLeader;
    private uint _reportedVersion;
    private bool _hasTicked;
    private bool _hasFailed;
    private long _leaderChanges;
    private long _lateTicks;
    private (PendingCall<bool> Call, long Deadline)? _drain;

    // Other threads set these too often to post an input each time. Each tick clears them.
    private ulong _receivingFrom;
    private bool _hasStoreAdvanced;

    /// <remarks>
    /// Construction order matters, because each component depends on earlier ones. The consensus core starts from the applied index that
    /// the applier reads from the store.
    /// </remarks>
    public EventLoop(NodeOptions options, NodePorts ports, RecoveredLog log)
    {
        _ports = ports;
        _drainTicks = DrainTimeouts * options.Consensus.ElectionTicks;
        Inbox = new Inbox(options, ports.Wake);
        Store = new ConcurrentStore(ports.State, options.VersionCacheBytes, options.StoreSizes);
        Watches = new WatchHub(Store, options.Watching);
        Membership = new MembershipView(options, ports);
        _applier = new Applier(Store, Membership.Directory, Watches, _proposalQueue, options.KeysPerIterationMax, options.VersionRules);
        _halt = new StoreHalt(ports.IsDamage, HandleHalt);
        var recovered = log.Entries.Count > 0 ? log.Entries[^1].Id.Index : log.Base.Index;
        var largeWrites = new LargeWrites(options, ports, Inbox, Store, _applier, _halt, recovered);
        _applyQueue = new ApplyQueue(options, ports, Inbox, _applier, largeWrites, _halt, HandleApplied, Membership.HandleChange);
        var recovery = Recovery.Combine(log, _applier.Record);
        Consensus = new ConsensusModule(options.Consensus, recovery.State);

        _intake = new RequestIntake(options, Inbox, Membership);
        Transfers = new LeadershipTransfers(options, Consensus, _clock, Inbox, successor => LeaseHandover!.SendAsync(successor));
        Space = new SpaceGate(options, Consensus, Store);
        Proposals = new Proposals(
            options, Consensus, ports, Inbox, _intake, Membership.Directory, _proposalQueue, Space, Transfers.TransferBeforeRemoval,
            () => ClusterVersion);
        Reads = new ReadBarrier(options, Consensus, ports.Forwarder, Inbox, _intake);
        _leaderProbe = new LeaderProbe(options.Consensus, Consensus, ports.Forwarder);
        Versions = new VersionAgreement(options, ports.Forwarder, Membership, Reads, Proposals, () => _applier.Record.ClusterVersion);
        _leaseExpiry = new LeaseExpiry(options, Consensus, Store, _clock, ports, Inbox, _halt, Space, _applier.Record.Last.Index);
        Leases = new LeaseRequests(options, ports.Forwarder, Inbox, Reads, _leaseExpiry, Store, _halt);
        LeaseHandover = new LeaseHandover(ports.Forwarder, Inbox, Reads, _leaseExpiry, _applier);
        CommitBatching = new CommitBatching(Consensus, () => ports.Wake(false));
        HistoryCompaction = new HistoryCompaction(options, ports, Store, Inbox, _applyQueue, _halt);
        Conversion = new ConversionSteps(options, Store, Inbox, _applyQueue);
        Snapshots = new SnapshotSender(Consensus, ports, Inbox, _applyQueue, _applier, _halt);
        _logCompactor = new LogCompactor(options, Consensus, ports, Inbox, Snapshots, _halt);
        SpareLog = new SpareLogKeeper(options, Consensus, ports, Inbox, Snapshots);
        _snapshotInstaller = new SnapshotInstaller(
            ports.State, _applyQueue, _applier, _leaseExpiry, _proposalQueue, _logCompactor, Membership,
            write => ports.Log.Append(write, PostWritten));
        _outbox = new Outbox(ports.Peers, Snapshots);

        _logCompactor.Recover([.. recovery.State.Entries.TakeWhile(entry => entry.Id.Index <= recovery.State.Applied)]);
        if (recovery.MustResetLog)
        {
            ports.Log.Append(new LogWrite(0, recovery.State.HardState, [], recovery.State.Base), PostWritten);
            SpareLog.HandleSnapshot(recovery.State.Base.Index);
        }

        Membership.HandleChange();
        ReportVersion();
        Space.Publish();
        _status = CreateStatus();
    }

    public Inbox Inbox { get; }

    /// <summary>The consensus core. Access it only from the event loop.</summary>
    public ConsensusModule Consensus { get; }

    public ConcurrentStore Store { get; }

    public WatchHub Watches { get; }

    public MembershipView Membership { get; }

    public SpaceGate Space { get; }

    public Proposals Proposals { get; }

    public ReadBarrier Reads { get; }

    public VersionAgreement Versions { get; }

    /// <inheritdoc cref="Node.ClusterVersion"/>
    public uint ClusterVersion => Math.Max(_applier.Record.ClusterVersion, Protocol.ClusterVersion.Oldest);

    /// <inheritdoc cref="Node.IsMigrating"/>
    public bool IsMigrating => _applier.Record.ClusterVersion < Protocol.ClusterVersion.Oldest;

    /// <inheritdoc cref="Node.History"/>
    public HistoryRecord History => _applier.History.Record;

    public LeaseRequests Leases { get; }

    public LeaseHandover LeaseHandover { get; }

    public LeadershipTransfers Transfers { get; }

    public SnapshotSender Snapshots { get; }

    public SpareLogKeeper SpareLog { get; }

    public HistoryCompaction HistoryCompaction { get; }

    public ConversionSteps Conversion { get; }

    public CommitBatching CommitBatching { get; }

    /// <summary>The node status as of the end of the last event loop iteration. Safe to read from any thread.</summary>
    public NodeStatus Status => Volatile.Read(ref _status);

    /// <inheritdoc cref="Node.IsLightlyLoaded"/>
    public bool IsLightlyLoaded => !HasQueue && !HistoryCompaction.IsRunning;

    /// <inheritdoc cref="Node.HasQueue"/>
    public bool HasQueue => _intake.Limiter.PendingRequests > LightLoadMax || _applyQueue.LastBatchSize > LightLoadMax;

    /// <inheritdoc cref="Node.Backlog"/>
    public (long Requests, long Bytes, long UncommittedBytes) Backlog =>
        (_intake.Limiter.PendingRequests, _intake.Limiter.PendingBytes, Consensus.UncommittedBytes);

    // ---- Iterations ----

    /// <summary>Runs one iteration.</summary>
    /// <returns>False if there was no work, in which case the next input wakes the caller.</returns>
    public bool RunIteration()
    {
        if (_hasFailed)
            return false;
        try
        {
            _hasTicked = false;
            _applyQueue.BeginIteration();
            var hadInput = Inbox.ProcessInputs();
            Reads.StartRound();
            var hadOutput = ProcessOutput();
            if (hadInput || hadOutput)
                EndIteration();
            return hadInput || hadOutput;
        }
        catch (Exception error)
        {
            // The state may be inconsistent, so the member must not continue.
            _hasFailed = true;
            RejectAll();
            _ports.Failed(error);
            return false;
        }
    }

    /// <param name="received">The snapshot data received from the leader, if any. The consensus core decides whether to install it.</param>
    private bool ProcessOutput(IReceivedSnapshot? received = null)
    {
        var hadOutput = false;
        CommitBatching.Update();
        while (Consensus.HasOutput || _applyQueue.ApplyPending())
        {
            hadOutput = true;
            Process(Consensus.TakeOutput(), received);
            CommitBatching.Update();
        }

        return hadOutput;
    }

    private void Process(Output output, IReceivedSnapshot? received)
    {
        Leases.PublishTerm(Consensus.Term);
        _outbox.Send(output.Messages); // send first, so that the network transfer overlaps with the disk write
        foreach (var load in output.Loads)
            SpareLog.Load(load);
        if (output.InstallSnapshot is { } snapshot)
        {
            _snapshotInstaller.Install(snapshot, received!);
            SpareLog.HandleSnapshot(snapshot.Last.Index);
        }

        if (output.PersistSequence > 0)
        {
            CommitBatching.CountWrite();
            _snapshotInstaller.Append(new LogWrite(output.PersistSequence, output.HardState, output.Entries, output.InstallSnapshot?.Last));
        }

        if (output.Committed.Count > 0)
            _applyQueue.Add(output.Committed, afterWrite: HasObservers ? 0 : output.PersistSequence);
        foreach (var read in output.ReleasedReads)
        {
            var awaitsCommit = Reads.CompleteRound(read);
            if (awaitsCommit)
                CommitBatching.SendNow();
        }

        foreach (var context in output.DroppedReads)
            Reads.DropRound(context);
        CompleteAppliedRequests();
    }

    private void EndIteration()
    {
        CompleteAppliedRequests();
        _leaseExpiry.UpdateRole(_applier.Record.Last);
        if (Consensus.Leader != _lastLeader)
        {
            _lastLeader = Consensus.Leader;
            if (_lastLeader != MemberId.None)
                _leaderChanges++;
            Proposals.RetryHeld();
            Leases.HandleLeaderChange(_lastLeader);
        }

        ReportVersion();
        Space.Publish();
        Transfers.Advance();
        if (_drain is var (call, deadline) && (_intake.Limiter.PendingRequests == 0 || _clock.Now >= deadline))
        {
            _drain = null;
            call.Complete(true);
        }

        HistoryCompaction.RunStep();
        Consensus.IsBacklogged = _applyQueue.IsBacklogged;
        Volatile.Write(ref _status, CreateStatus());
        while (_awaitingStatus.TryDequeue(out var waiting))
            waiting.Complete(true);
    }

    // ---- Inputs and events ----

    public void HandleTick()
    {
        if (_hasTicked)
            _lateTicks++; // the previous tick was still in the inbox
        _hasTicked = true;
        _clock.Advance();
        CommitBatching.MeasureWriteRate();
        _applyQueue.Tick();
        _leaderProbe.Tick();
        if (Interlocked.Exchange(ref _receivingFrom, 0) is not 0 and var sender)
            Consensus.Receiving(new MemberId(sender));
        Consensus.IsStoreStuck = !Interlocked.Exchange(ref _hasStoreAdvanced, false) && _applyQueue.IsStalled;
        Consensus.Tick();
        Space.Tick();
        // Timeouts detect a lack of progress. A large write takes as long as its data requires, and others wait for it.
        if (!_applyQueue.HasExpensiveCommand && _intake.Tick(Consensus.Term))
            _proposalQueue.RemoveCompleted();
        Reads.Tick();
        Proposals.RetryHeld();
        _leaseExpiry.UpdateRole(_applier.Record.Last);
        if (!_intake.IsClosed)
            _leaseExpiry.Tick(_applier.Record.Last);
    }

    /// <inheritdoc cref="Node.Receiving"/>
    public void NoteReceiving(MemberId from) => Volatile.Write(ref _receivingFrom, from.Value);

    /// <inheritdoc cref="Node.ReportStoreProgress"/>
    public void NoteStoreProgress() => Volatile.Write(ref _hasStoreAdvanced, true);

    public void HandleSpace(SpaceReport space)
    {
        Space.HandleReport(space);
        SpareLog.Trim(space);
    }

    public void HandleSnapshot(ReceivedSnapshot snapshot)
    {
        // Apply pending entries first: they precede the snapshot and must not be applied on top of it.
        _applyQueue.ApplyAllPending();
        if (_applyQueue.IsBusy)
        {
            _applyQueue.PostponeUntilCompleted(() => Inbox.Post(snapshot));
            return;
        }

        using (snapshot.Data)
        {
            Consensus.Receive(snapshot.Message);
            ProcessOutput(snapshot.Data);
        }
    }

    /// <summary>Completes once <see cref="Status"/> reflects all that the event loop has done before this call.</summary>
    public Task WaitForStatusAsync() => Inbox.CallAsync<bool>(_awaitingStatus.Enqueue);

    /// <inheritdoc cref="Node.DrainAsync"/>
    public Task DrainAsync() => Inbox.CallAsync<bool>(call =>
    {
        _intake.Close(NodeError.Stopped);
        _drain = (call, _clock.Now + _drainTicks);
    });

    /// <inheritdoc cref="Node.RejectRequests"/>
    public void RejectRequests()
    {
        _intake.Close(NodeError.Stopped);
        _intake.RejectAll(NodeError.Stopped);
    }

    /// <summary>Rejects all pending and future requests and inputs.</summary>
    public void RejectAll()
    {
        Inbox.Close(NodeError.Stopped);
        RejectRequests();
    }

    private void HandleHalt()
    {
        Consensus.StoreDamaged();
        _intake.Close(NodeError.Damaged);
        _intake.RejectAll(NodeError.Damaged);
    }

    private void HandleApplied(AppliedBatch batch)
    {
        if (batch.HasForwardedProposal)
            CommitBatching.SendNow();
        _leaseExpiry.Apply(batch.LeaseChanges, batch.Entries[^1].Id.Index);
        Space.HandleApplied();
        Consensus.Applied(batch.Entries[^1].Id.Index);
        if (batch.MembersChanged)
        {
            Membership.HandleChange();
            Proposals.RetryHeld(); // the next membership change may be waiting for this change
        }

        _logCompactor.HandleApplied(batch.Entries);
    }

    /// <summary>Posts the result of a log write to the event loop. The log may call this from any thread.</summary>
    private void PostWritten(LogWrite write, Exception? error) => Inbox.Post(() =>
    {
        if (error is not null)
            throw new IOException("Failed to write to the log.", error);
        if (write.Sequence == 0)
            return; // resetting the log during recovery does not need to be acknowledged
        _applyQueue.HandleWritten(write.Sequence);
        Consensus.Persisted(write.Sequence);
    });

    // ---- Helpers ----

    /// <summary>Whether clients or watchers may be waiting for this member to apply entries.</summary>
    private bool HasObservers => Consensus.Role == Role.Leader || _intake.Limiter.PendingRequests > 0 || Watches.WatcherCount > 0;

    private void ReportVersion()
    {
        if (_reportedVersion == ClusterVersion)
            return;
        _reportedVersion = ClusterVersion;
        _ports.ClusterVersionApplied(ClusterVersion);
        Proposals.RetryHeld();
    }

    private void CompleteAppliedRequests()
    {
        var applied = _applier.Record.Last;
        Reads.CompleteApplied(applied.Index);
        Proposals.CompleteApplied(applied);
    }

    private NodeStatus CreateStatus() => new()
    {
        Consensus = Consensus.Status,
        PendingProposals = _proposalQueue.InLog,
        QuorumRoom = Consensus.QuorumRoom,
        IsHalted = _halt.IsHalted,
        IsRemoved = Membership.IsSelfRemoved,
        IsLearner = Membership.IsSelfLearner,
        Counters = new NodeCounters
        {
            LeaderChanges = _leaderChanges,
            ProposalsFailed = _proposalQueue.Failed,
            RequestsExpired = _intake.Expired,
            Reads = Reads.Count,
            SlowReadIndexes = Reads.SlowBatches,
            Leases = _leaseExpiry.Counters,
            Compactions = _logCompactor.Compactions,
            SnapshotsSent = Snapshots.Sent,
            SnapshotsInstalled = _snapshotInstaller.Installed,
            SlowApplies = _applyQueue.SlowBatches,
            LateTicks = _lateTicks,
        },
    };
}
