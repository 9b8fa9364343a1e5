// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.KeyValue.Requests;
using Raft.Node.Inputs;
using Raft.Node.Leases;
using Raft.Node.Ports;
using Raft.Node.Requests;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Serving;
using Raft.Serving.Watching;
using Message = Raft.Consensus.Message;

namespace Raft.Node;

/// <summary>
/// One member of a cluster. It has no thread, timer or clock of its own: the owner runs <see cref="RunIteration"/> after each wake-up, and
/// calls <see cref="Tick"/> at regular intervals. All other methods and properties are thread-safe.
/// </summary>
/// <example>
/// <c>tests/Unit/Datastore/Node/ExampleTests.cs</c> compiles and runs this example.
/// <code>
/// var node = new Node(options, ports, recoveredLog);
///
/// var write = node.ProposeAsync(new Command { Put = new PutRequest { Key = key, Value = value } });
/// while (!write.IsCompleted)
/// {
///     if (!node.RunIteration())
///         node.Tick(); // a server waits for the next wake-up instead, and ticks on a timer
/// }
///
/// using var view = node.Store.OpenView();
/// var response = view.Range(new RangeRequest { Key = key }).Response!;
/// </code>
/// </example>
public sealed class Node
{
    private readonly EventLoop _loop;

    /// <summary>Restores a member from its log and its store. It starts as a follower.</summary>
    /// <exception cref="InvariantViolationException">The log and the store do not match. Neither was changed.</exception>
    public Node(NodeOptions options, NodePorts ports, RecoveredLog log) => _loop = new EventLoop(options, ports, log);

    // ---- State ----

    /// <summary>Provides read access to the replicated data.</summary>
    public ConcurrentStore Store => _loop.Store;

    /// <summary>The watch hub. The node's owner is responsible for running it.</summary>
    public WatchHub Watches => _loop.Watches;

    /// <summary>The node status as of the end of the last event loop iteration.</summary>
    public NodeStatus Status => _loop.Status;

    /// <summary>Whether more than two requests are pending on this member, or the latest batch had more than two entries.</summary>
    public bool HasQueue => _loop.HasQueue;

    /// <summary>The pending requests, their size, and the size of a leader's uncommitted entries. These are read without a lock.</summary>
    public (long Requests, long Bytes, long UncommittedBytes) Backlog => _loop.Backlog;

    /// <summary>Whether no requests are queuing, and no history compaction is running.</summary>
    public bool IsLightlyLoaded => _loop.IsLightlyLoaded;

    /// <summary>
    /// The members as of the applied index. The list contains all changes that were completed before the last read barrier.
    /// </summary>
    public IReadOnlyList<Member> Members => _loop.Membership.Members;

    /// <summary>The cluster version as of the applied index.</summary>
    public uint ClusterVersion => _loop.ClusterVersion;

    /// <summary>Whether the store still records a version below the oldest supported one, which the leader has yet to raise.</summary>
    public bool IsMigrating => _loop.IsMigrating;

    /// <summary>The record that names the history of the data, or an empty one. Do not change it.</summary>
    public HistoryRecord History => _loop.History;

    /// <inheritdoc cref="SpaceGate.IsFull"/>
    public bool AreVolumesFull => _loop.Space.IsFull;

    /// <inheritdoc cref="SpaceGate.StoredBytesMax"/>
    public long StoredBytesMax => _loop.Space.StoredBytesMax;

    public bool IsRemoved(MemberId member) => _loop.Membership.IsRemoved(member);

    // ---- Event loop ----

    /// <summary>
    /// Runs one iteration of the event loop. Call it from one thread at a time, until it returns false. After that,
    /// <see cref="NodePorts.Wake"/> is called when the next input arrives.
    /// </summary>
    public bool RunIteration() => _loop.RunIteration();

    /// <summary>Advances the logical clock by one tick.</summary>
    public void Tick() => _loop.Inbox.Post(_loop.HandleTick);

    /// <summary>
    /// Whether the leader defers commit-index updates because it expects the next write soon. While this is true, call
    /// <see cref="SendDeferredCommit"/> about every millisecond. <see cref="NodePorts.Wake"/> is called when it becomes true.
    /// </summary>
    public bool DefersCommitUpdates => _loop.CommitBatching.IsActive;

    /// <summary>Sends the deferred commit-index update if the commit index has not advanced since the last call.</summary>
    public void SendDeferredCommit() => _loop.Inbox.Post(_loop.CommitBatching.Poll);

    /// <summary>
    /// Rejects all pending and future requests, and stops participating in the cluster. Reads from <see cref="Store"/> still work.
    /// </summary>
    public void Stop() => _loop.Inbox.Post(_loop.RejectAll);

    /// <summary>Stops the node if a condition is true. The node does not process any messages between the check and the stop.</summary>
    /// <exception cref="RequestRejectedException">The node has already stopped.</exception>
    public Task<bool> StopIfAsync(Func<ConsensusStatus, bool> condition) => _loop.Inbox.CallAsync<bool>(call =>
    {
        var stops = condition(_loop.Consensus.Status);
        call.Complete(stops);
        if (stops)
            _loop.RejectAll();
    });

    // ---- Messages between members ----

    /// <summary>Processes a message from another member.</summary>
    public void Receive(Message message) => _loop.Inbox.Post(new ReceivedMessage(_loop.Consensus, message, Status.Consensus.Term));

    /// <summary>Reports that a part of a message has arrived, which shows that a slow link still works.</summary>
    public void Receiving(MemberId from) => _loop.NoteReceiving(from);

    /// <summary>
    /// Processes a snapshot from the leader. The data must be complete and durable. The node takes ownership of the data.
    /// </summary>
    public void ReceiveSnapshot(Message message, IReceivedSnapshot data) =>
        _loop.Inbox.Post(new ReceivedSnapshot(message, data, _loop.HandleSnapshot));

    /// <summary>Reports that recent messages to a member were probably lost.</summary>
    public void Unreachable(MemberId member) => _loop.Inbox.Post(() => _loop.Consensus.Unreachable(member));

    /// <summary>Reports that a member's host refused a connection, which indicates that the member is not running.</summary>
    public void ConnectionRefused(MemberId member) => _loop.Inbox.Post(() => _loop.Consensus.ConnectionRefused(member));

    /// <summary>Processes a request that a follower has forwarded to this member as the leader, or a question from the leader.</summary>
    /// <exception cref="RequestRejectedException">
    /// This member is not the leader or does not support the request, or the request was rejected or timed out.
    /// </exception>
    /// <exception cref="CommandRejectedException">The state machine rejected the command.</exception>
    public Task<ForwardResponse> HandleForwardedAsync(ForwardRequest request, ReadConfirmation? confirmation = null) =>
        request.AcceptedVersion is not null ? Task.FromResult(new ForwardResponse { AcceptedVersion = _loop.Versions.Accepted })
        : request.LeaseAges is { } ages ? _loop.LeaseHandover.ReceiveAsync(ages)
        : LeaseRequests.IsLeaseRequest(request) ? _loop.Leases.HandleAsync(request, confirmation)
        : _loop.Proposals.HandleForwardedAsync(request);

    /// <summary>Returns the index that a follower has to apply before it serves a linearizable read.</summary>
    /// <exception cref="RequestRejectedException">This member is not the leader.</exception>
    public Task<LogIndex> ReadIndexAsync(ReadConfirmation? confirmation = null) =>
        _loop.Reads.WaitAsync(isFromPeer: true, confirmation: confirmation);

    // ---- Client requests ----

    /// <summary>Replicates and applies a command. The result may be a state machine error.</summary>
    /// <param name="cost">The measured cost. Without it, the leader counts an estimate for its own commands.</param>
    /// <param name="caller">If it leaves before the command has left this member or entered the log, the command is dropped.</param>
    /// <exception cref="RequestRejectedException">The command was rejected or timed out.</exception>
    public Task<CommandResult> ProposeAsync(Command command, WriteCost? cost = null, ICaller? caller = null) =>
        _loop.Versions.MayAwaitRaise(command)
            ? _loop.Versions.ProposeAfterRaiseAsync(command, cost, caller)
            : _loop.Proposals.ProposeAsync(command, cost, caller);

    /// <summary>
    /// Completes when this member has applied all writes that were acknowledged before the call. A subsequent read is linearizable.
    /// </summary>
    /// <returns>The log index that was applied.</returns>
    /// <exception cref="RequestRejectedException">No leader confirmed the read in time.</exception>
    public Task<LogIndex> ReadBarrierAsync() => _loop.Reads.WaitAsync(isFromPeer: false);

    /// <inheritdoc cref="ReadBarrierAsync()"/>
    /// <param name="caller">If it leaves, the read is rejected.</param>
    public Task<LogIndex> ReadBarrierAsync(ICaller caller) => _loop.Reads.WaitAsync(isFromPeer: false, caller);

    /// <summary>
    /// Completes when <see cref="Store"/> and <see cref="Status"/> contain all writes that were acknowledged before the call. A member
    /// needs this once after its start, because a crash returns its store to the last flush. Unlike a read barrier, it works on a learner,
    /// and has no timeout. It never completes if the node stops meanwhile.
    /// </summary>
    /// <exception cref="RequestRejectedException">The node has stopped.</exception>
    public async Task CatchUpAsync()
    {
        await _loop.Reads.WaitWithoutTimeoutAsync().ConfigureAwait(false);
        await _loop.WaitForStatusAsync().ConfigureAwait(false);
    }

    /// <summary>Renews a lease. The response contains the TTL in seconds, or 0 if the lease does not exist.</summary>
    /// <param name="renewer">The caller, without a user if it is anonymous.</param>
    /// <exception cref="RequestRejectedException">No leader responded in time.</exception>
    /// <exception cref="CommandRejectedException">The caller may not renew the lease.</exception>
    public async Task<LeaseKeepAliveResponse> RenewLeaseAsync(LeaseKeepAliveRequest request, AuthIdentity renewer) =>
        (await _loop.Leases.SendAsync(new() { LeaseKeepAlive = request, Renewer = renewer }).ConfigureAwait(false)).LeaseKeepAlive;

    /// <summary>Asks the leader whether it still renews leases, without renewing one.</summary>
    /// <exception cref="RequestRejectedException">The leader has stopped renewing, or no leader responded in time.</exception>
    public Task ProbeRenewalsAsync() => _loop.Leases.SendAsync(new() { LeaseKeepAlive = new() });

    /// <summary>Returns the remaining lease TTL in seconds, or -1 if the lease does not exist. The response contains no keys.</summary>
    /// <exception cref="RequestRejectedException">No leader responded in time.</exception>
    public async Task<LeaseTimeToLiveResponse> LeaseTimeToLiveAsync(long lease) =>
        (await _loop.Leases.SendAsync(new() { LeaseTimeToLive = new() { ID = lease } }).ConfigureAwait(false)).LeaseTimeToLive;

    /// <summary>Adds a member. The leader assigns the member ID.</summary>
    /// <exception cref="RequestRejectedException">The change was rejected or timed out.</exception>
    public Task<MemberAddResponse> AddMemberAsync(MemberAddRequest request) =>
        ChangeAsync<MemberAddResponse>(new() { MemberAdd = request });

    /// <summary>Removes a member. Its ID is never reused.</summary>
    /// <exception cref="RequestRejectedException">The change was rejected or timed out.</exception>
    public Task<MemberRemoveResponse> RemoveMemberAsync(MemberRemoveRequest request) =>
        ChangeAsync<MemberRemoveResponse>(new() { MemberRemove = request });

    /// <summary>Promotes a learner to a voter.</summary>
    /// <exception cref="RequestRejectedException">The change was rejected or timed out.</exception>
    public Task<MemberPromoteResponse> PromoteMemberAsync(MemberPromoteRequest request) =>
        ChangeAsync<MemberPromoteResponse>(new() { MemberPromote = request });

    /// <summary>Changes the peer URLs of a member.</summary>
    /// <exception cref="RequestRejectedException">The change was rejected or timed out.</exception>
    public Task<MemberUpdateResponse> UpdateMemberAsync(MemberUpdateRequest request) =>
        ChangeAsync<MemberUpdateResponse>(new() { MemberUpdate = request });

    // ---- Maintenance ----

    /// <summary>
    /// Campaigns without waiting for the election timeout, for example in a new single-member cluster.
    /// </summary>
    public void Campaign() => _loop.Inbox.Post(_loop.Consensus.Campaign);

    /// <summary>
    /// Reports damage that was found outside the event loop. The member then avoids leading and sends no snapshots. It applies entries
    /// until it meets the damage itself.
    /// </summary>
    public void ReportDamage() => _loop.Inbox.Post(_loop.Consensus.StoreDamaged);

    /// <summary>Reports the state of the volume. Call it regularly, because the spare log is trimmed only then.</summary>
    public void ReportSpace(SpaceReport space) => _loop.Inbox.Post(() => _loop.HandleSpace(space));

    /// <summary>Reports that the files of a stalled store have changed, which shows that it is only slow.</summary>
    public void ReportStoreProgress() => _loop.NoteStoreProgress();

    /// <summary>Raises the cluster version as far as all members accept, and returns the resulting version.</summary>
    /// <exception cref="RequestRejectedException">This member is not the leader, or the change was rejected or timed out.</exception>
    public Task<uint> RaiseClusterVersionAsync(CancellationToken cancellation) => _loop.Versions.RaiseAsync(cancellation);

    /// <summary>Transfers leadership from this member to another voter. Completes when the target is the leader.</summary>
    /// <exception cref="RequestRejectedException">
    /// This member is not the leader, the target is not a voter, or the transfer has timed out.
    /// </exception>
    public Task TransferLeadershipAsync(MemberId target) => _loop.Transfers.TransferAsync(target);

    /// <summary>
    /// Prepares for a graceful shutdown: transfers leadership if this member is the leader. Completes within four election timeouts, even
    /// if no other member can become the leader.
    /// </summary>
    public Task ResignAsync() => _loop.Transfers.ResignAsync();

    /// <summary>
    /// Rejects new requests. Completes when no requests are pending, or after three election timeouts. Call it once, to shut down.
    /// </summary>
    /// <exception cref="RequestRejectedException">The node has stopped.</exception>
    public Task DrainAsync() => _loop.DrainAsync();

    /// <summary>Rejects all pending and future requests. The member still takes part in the cluster.</summary>
    public void RejectRequests() => _loop.Inbox.Post(_loop.RejectRequests);

    /// <summary>Returns a copy of the current state for a backup, and a view of the same state. The caller must dispose both.</summary>
    /// <exception cref="RequestRejectedException">The node has stopped.</exception>
    public Task<(IStateSnapshot Files, StoreView View)> TakeSnapshotAsync() => _loop.Snapshots.CreateAsync(Store);

    /// <inheritdoc cref="ConsensusModule.ReadLog"/>
    /// <exception cref="RequestRejectedException">The node has stopped.</exception>
    public Task<(EntryId Previous, IReadOnlyList<LogEntry> Entries)?> ReadLogAsync(LogIndex from, LogIndex to, long bytesMax) =>
        _loop.Inbox.CallAsync<(EntryId, IReadOnlyList<LogEntry>)?>(call => call.Complete(_loop.Consensus.ReadLog(from, to, bytesMax)));

    /// <summary>Returns some compacted entries from an index on, and the ID of the entry before them, or null if they are gone.</summary>
    /// <exception cref="RequestRejectedException">The node has stopped.</exception>
    public async Task<(EntryId Previous, IReadOnlyList<LogEntry> Entries)?> ReadSpareLogAsync(LogIndex from)
    {
        var status = await _loop.Inbox.CallAsync<ConsensusStatus>(call => call.Complete(_loop.Consensus.Status)).ConfigureAwait(false);
        return await _loop.SpareLog.ReadAsync(from, status).ConfigureAwait(false);
    }

    /// <summary>
    /// Completes when this member has removed the revisions that were compacted before the call. Later compactions do not delay it.
    /// </summary>
    public Task WaitForCompactionAsync() => _loop.HistoryCompaction.WaitAsync();

    /// <inheritdoc cref="StoreTransaction.ConvertStep"/>
    public Task<KeyValue.Migration.ConversionStep?> ConvertStoreAsync() => _loop.Conversion.RunAsync();

    private async Task<T> ChangeAsync<T>(ForwardRequest request)
        where T : class => (T)(await _loop.Proposals.ProposeChangeAsync(request).ConfigureAwait(false)).Response!;
}
