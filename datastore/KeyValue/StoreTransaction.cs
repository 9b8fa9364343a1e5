// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Compacting;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Leases;
using Raft.KeyValue.Maintenance;
using Raft.KeyValue.Migration;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Requests;
using Raft.KeyValue.Sessions;
using Raft.KeyValue.Standby;
using Raft.KeyValue.Tenants;
using Raft.KeyValue.Writing;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue;

/// <summary>
/// Applies any number of commands. Each command sees the changes made by earlier commands, and <see cref="KeyValueStore.Commit"/> writes
/// all changes atomically. Without a commit, the transaction has no effect.
/// </summary>
/// <remarks>
/// The caller can store its own values in the same transaction. A member stores the applied index this way, so that the index always
/// matches the data.
/// </remarks>
public sealed class StoreTransaction
{
    private readonly Overlay _overlay;
    private readonly ByteArena _arena = new();
    private readonly List<StoreEvent> _events = [];
    private readonly SessionTable _sessions;
    private readonly AuthTable _auth;
    private readonly QuotaLedger _quotas;
    private readonly TimeRecorder _times;
    private readonly StandbyTable _standby;
    private List<LeaseChange>? _leaseChanges;
    private StoreState _state;
    private OperationCounts _operations;
    private bool _isComplete;

    internal StoreTransaction(
        Overlay overlay, CommittedReader committed, StoreState state, AuthState auth, QuotaSet quotas, SessionLimits sessionLimits,
        WriteMoment latest, StandbyState standby)
    {
        _overlay = overlay;
        _overlay.Begin(committed);
        _state = state;
        _sessions = new SessionTable(_overlay, state.Sessions, sessionLimits);
        _auth = new AuthTable(_overlay, auth);
        _quotas = new QuotaLedger(_overlay, quotas);
        _times = new TimeRecorder(_overlay, latest);
        _standby = new StandbyTable(_overlay, standby);
    }

    internal StandbyState Standby => _standby.State;

    /// <summary>Whether the following commands record the times of their revisions. Only entries of old logs do not.</summary>
    public bool RecordsTimes { get; set; } = true;

    /// <summary>The revision as of the last applied command.</summary>
    public long Revision => _state.Revision;

    /// <summary>The compacted revision as of the last applied command.</summary>
    public long CompactedRevision => _state.CompactedRevision;

    /// <summary>The watch events produced by this transaction, in order.</summary>
    public IReadOnlyList<StoreEvent> Events => _events;

    /// <summary>The lease grants, revocation batches and completed revocations, in order.</summary>
    public IReadOnlyList<LeaseChange> LeaseChanges => _leaseChanges ?? (IReadOnlyList<LeaseChange>)[];

    /// <summary>The granted and revoked tokens, in order.</summary>
    public IReadOnlyList<TokenChange> TokenChanges => _auth.TokenChanges;

    /// <summary>The counts of executed operations.</summary>
    public OperationCounts Operations => _operations;

    /// <inheritdoc cref="Overlay.LiveGrowth"/>
    internal long LiveGrowth => _overlay.LiveGrowth;

    /// <inheritdoc cref="Overlay.KeyGrowth"/>
    internal long KeyGrowth => _overlay.KeyGrowth;

    /// <inheritdoc cref="Overlay.ObsoleteBytes"/>
    internal long ObsoleteBytes => _overlay.ObsoleteBytes;

    /// <summary>The size of the uncommitted changes and of the values that responses hold, in bytes.</summary>
    public long PendingBytes => _arena.AllocatedBytes + _overlay.LoadedValueBytes;

    internal bool HasMovedVersions { get; private set; }

    internal WriteMoment LatestMoment => _times.Latest;

    internal AuthState Auth => _auth.State;

    internal QuotaSet Quotas => _quotas.Quotas;

    /// <inheritdoc cref="Overlay.Steps"/>
    internal long Steps => _overlay.Steps;

    /// <summary>Whether <see cref="Apply"/> can execute the command. The node handles all other commands outside the store.</summary>
    public static bool IsSupported(Command command) => OperationTraits.Of(command).AppliedBy != AppliedBy.Node;

    /// <summary>
    /// Whether applying a command can take more than a few milliseconds (see <see cref="WriteFootprint.IsExpensive"/>). Enforcing a cost
    /// limit can take longer than the command itself.
    /// </summary>
    public bool IsExpensive(Command command, int keysMax) =>
        command.CostLimit is not null || OperationTraits.Of(command).Cost == OperationCost.Large
        || WriteFootprint.IsExpensive(command, _overlay, _state, WriteLimits.Cheap with { Keys = keysMax });

    /// <summary>
    /// Applies a command. A rejected command does not change any client data. A command with a session stamp takes effect only once; when
    /// it is applied again, it returns the stored response, provided that the caller still has permission.
    /// </summary>
    /// <exception cref="NotSupportedException">
    /// The command is unknown. The member must stop, because its data would diverge if it skipped the command.
    /// </exception>
    public CommandResult Apply(Command command)
    {
        var (earlierEvents, earlierRevision, earlierUnixMs) = (_events.Count, Revision, _sessions.State.ClockUnixMs);
        var result = Dispatch(command);
        if (RecordsTimes && _events.Count > earlierEvents && command.TimeUnixMs > 0)
        {
            for (var revision = earlierRevision + 1; revision <= Revision; revision++)
                _times.Add(revision, command.TimeUnixMs, earlierUnixMs);
        }

        return result;
    }

    /// <summary>Makes the imported snapshot of a source the data of its standby.</summary>
    public void BeginFollowing(StandbyState state) => _standby.Set(state);

    /// <summary>Switches to the latest format that all members of a cluster version can read. No response depends on the format.</summary>
    public void UpgradeFormat(uint clusterVersion)
    {
        if (_state.SeparatesValues || clusterVersion < FormerVersions.SeparateValues)
            return;

        _state = _state with { Format = StoreState.LatestFormat };
        if (_state.Revision > StoreState.Initial.Revision)
            Conversion.Begin(_overlay);
    }

    /// <summary>Converts keys that were written before <see cref="UpgradeFormat"/>. Members perform this step independently.</summary>
    /// <returns>Null if nothing was left to convert.</returns>
    public ConversionStep? ConvertStep(int keysMax)
    {
        var step = Conversion.Step(_overlay, _arena, keysMax);
        HasMovedVersions |= step?.MovedBytes > 0;
        return step;
    }

    /// <summary>
    /// Prepares restored data for a new cluster: deletes the alarms, because the members that raised them no longer exist. Keeps leases,
    /// sessions, users and roles.
    /// </summary>
    /// <param name="revisionBump">
    /// The amount to add to the revision. The old cluster may have reached later revisions than the backup, and clients must not see those
    /// revisions again with different data. If the amount is positive, all earlier revisions become compacted. A watch that resumes at an
    /// earlier revision is then canceled instead of silently missing changes.
    /// </param>
    /// <param name="keepsStandby">Whether a standby or a frozen source remains one. A standby keeps the revision of its source.</param>
    public void ResetForRestore(long revisionBump, bool keepsStandby = false)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(revisionBump);
        _standby.ResetForRestore(keepsStandby);
        revisionBump = Standby.IsStandby ? 0 : revisionBump;
        foreach (var alarm in AlarmRecords.List(_overlay, AlarmType.None))
            _overlay.Delete(AlarmRecords.Key(alarm.Alarm, alarm.MemberID));
        _state = _state with { Alarms = ActiveAlarms.None };
        JumpTo(checked(_state.Revision + revisionBump));
    }

    /// <summary>Gives restored data the users, roles and quotas of a later state. The quotas count the restored keys.</summary>
    public void ReplaceAccessForRestore(AccessRecords access)
    {
        _auth.Replace(access);
        _quotas.Replace(access.Quotas);
    }

    /// <summary>Lets a user administer restored data that enables authentication. A new user has no password.</summary>
    public void GrantRootForRestore(string user)
    {
        if (Standby.IsStandby && user.Length > 0)
            _standby.Change(next => next.RootUser = user);
        if (!_auth.State.IsEnabled || user.Length == 0)
            return;
        _auth.Apply(new Command { AuthUserAdd = new() { Name = user, Options = new() { NoPassword = true } } }); // may exist already
        _auth.Apply(new Command { AuthUserGrantRole = new() { User = user, Role = AuthState.Root } });
    }

    /// <summary>
    /// Returns a caller-defined value, or null if it does not exist. Uncommitted changes in this transaction are visible.
    /// </summary>
    public byte[]? GetNodeValue(ReadOnlySpan<byte> name) =>
        _overlay.TryGet(KeyLayout.NodeKey(name), out var value) ? value.ToArray() : null;

    /// <summary>Stores a caller-defined value outside the client keyspace. The buffer must not be modified until the commit.</summary>
    public void PutNodeValue(ReadOnlySpan<byte> name, ReadOnlyMemory<byte> value) => _overlay.Put(KeyLayout.NodeKey(name), value);

    /// <inheritdoc cref="Sweep.Run"/>
    internal bool RunSweep(Sweep sweep)
    {
        var isComplete = sweep.Run();
        if (_times.Latest != default && sweep.Next.Main > _state.NextCompaction.Main)
            _times.RemoveBefore(sweep.Next.Main, previous: _state.NextCompaction.Main);
        _state = _state with { NextCompaction = sweep.Next };
        return isComplete;
    }

    /// <summary>Completes the transaction. Its events and other results remain available.</summary>
    /// <param name="initial">The state record before the transaction.</param>
    /// <param name="state">The state record after the transaction.</param>
    /// <returns>The writes, or null if there are none.</returns>
    internal OrderedBatch? Complete(StoreState initial, out StoreState state)
    {
        if (_isComplete)
            throw new InvalidOperationException("The transaction has already been committed.");
        _isComplete = true;
        _quotas.Flush();
        _times.Flush();
        state = _state = _state with { Sessions = _sessions.State, Auth = _auth.State.Version };
        if (state != initial)
            _overlay.Put(KeyLayout.State, state.Encode());
        return _overlay.IsEmpty && _overlay.Ranges.Count == 0 ? null : _overlay.TakeBatch();
    }

    private CommandResult Dispatch(Command command)
    {
        _sessions.AdvanceTo(command.TimeUnixMs);
        if (_auth.State.IsEnabled && new RequestAccess(_auth.State, command.Identity, _overlay).Check(command) is { } denied)
            return new CommandResult(null, denied);
        var user = command.Identity?.User ?? "";
        return command.OperationCase switch
        {
            Command.OperationOneofCase.OpenSession when Standby.Serves => _sessions.Open(command.OpenSession, user).ToCommandResult(),
            Command.OperationOneofCase.KeepAliveSession => _sessions.KeepAlive(command.KeepAliveSession, user).ToCommandResult(),
            Command.OperationOneofCase.CloseSession => _sessions.Close(command.CloseSession, user).ToCommandResult(),

            // Ignore the session stamp, because granting a second token on a retry is harmless.
            Command.OperationOneofCase.GrantToken => _auth.Apply(command),
            _ when command.Session is not null => _sessions.ExecuteOnce(command, user, Admit, Execute),
            _ => Admit(command) is { } rejection ? new CommandResult(null, rejection) : Execute(command),
        };
    }

    private StoreError? Admit(Command command) => CheckServing(command) ?? CostLimitReplay.Check(command, _overlay, _state);

    private StoreError? CheckServing(Command command)
    {
        if (Standby.Serves)
            return null;
        var refusedOn = OperationTraits.Of(command).RefusedOn;
        var isRefused = refusedOn == RefusedOn.NotServing || (refusedOn == RefusedOn.Frozen && Standby.IsFrozen);
        return isRefused ? StandbyErrors.ForClients(Standby) : null;
    }

    private StoreResult<StandbyStatus> ChangeStandby(StandbyChange change, long unixMs)
    {
        var error = change.Changes is { } changes ? ApplySource(changes, unixMs) : _standby.Apply(change, _auth, Revision, unixMs);
        if (error is not null)
            return error;

        // The other cluster may have reached later revisions, so clients must reload, as after a restore.
        if (change.HasForceAtRevision)
            JumpTo(change.ForcedRevision > 0 ? change.ForcedRevision : Revision + FormerVersions.ForcedPromotionBump);
        if (change.Skip is { } skip)
            JumpTo(skip.To);
        return new StandbyStatus();
    }

    private StoreError? ApplySource(SourceChanges changes, long unixMs)
    {
        var replay = new SourceReplay(_overlay, _standby, _leaseChanges ??= [], unixMs);
        var error = CheckWrite(replay.Check(changes, Revision), needsSpace: RequestShape.MayPut(changes));
        if (error is null)
            replay.Apply(changes, Revision, BeginRevision, EndRevision);
        return error;
    }

    private CommandResult Execute(Command command)
    {
        var earlierEvents = _events.Count;
        var result = ExecuteOperation(command);
        _quotas.Count(CollectionsMarshal.AsSpan(_events)[earlierEvents..]);
        _operations.Add(result.Response);
        return result;
    }

    private CommandResult ExecuteOperation(Command command) => command.OperationCase switch
    {
        Command.OperationOneofCase.Put => Put(command.Put).ToCommandResult(),
        Command.OperationOneofCase.DeleteRange => DeleteRange(command.DeleteRange).ToCommandResult(),
        Command.OperationOneofCase.Txn => Txn(command.Txn).ToCommandResult(),
        Command.OperationOneofCase.Compact => Compact(command.Compact).ToCommandResult(),
        Command.OperationOneofCase.RaiseRevision => RaiseRevision(command.RaiseRevision).ToCommandResult(),
        Command.OperationOneofCase.Alarm => Alarm(command.Alarm).ToCommandResult(),
        Command.OperationOneofCase.LeaseGrant => LeaseGrant(command.LeaseGrant).ToCommandResult(),
        Command.OperationOneofCase.LeaseRevoke => LeaseRevoke(command.LeaseRevoke.ID, command.RevocationBatch),
        Command.OperationOneofCase.Downgrade => Downgrade(command.Downgrade).ToCommandResult(),
        Command.OperationOneofCase.SetQuota => SetQuota(command.SetQuota).ToCommandResult(),
        Command.OperationOneofCase.Standby => ChangeStandby(command.Standby, command.TimeUnixMs).ToCommandResult(),
        _ when OperationTraits.Of(command).AppliedBy == AppliedBy.Auth => _auth.Apply(command),
        _ => throw new NotSupportedException(
            $"Unknown command {command.OperationCase}. A member with a newer version may have proposed it."),
    };

    private StoreResult<PutResponse> Put(PutRequest request)
    {
        if (CheckWrite(RequestValidator.Validate(request), needsSpace: true) is { } error)
            return error;
        if (Quotas.Count > 0 && _quotas.Check([new() { RequestPut = request }]) is { } exceeded)
            return exceeded;

        var writer = BeginRevision();
        var result = new OperationExecutor(_overlay, _state, writer).Put(request);
        EndRevision(writer);
        return result;
    }

    private StoreResult<DeleteRangeResponse> DeleteRange(DeleteRangeRequest request)
    {
        if (CheckWrite(RequestValidator.Validate(request)) is { } error)
            return error;
        var writer = BeginRevision();
        var response = new OperationExecutor(_overlay, _state, writer).DeleteRange(request);
        EndRevision(writer);
        return response;
    }

    private StoreResult<TxnResponse> Txn(TxnRequest request)
    {
        if (CheckWrite(RequestValidator.Validate(request), needsSpace: RequestShape.MayPut(request)) is { } error)
            return error;
        var writer = BeginRevision();
        var result = new TransactionExecutor(_overlay, _state, writer).Run(request, Quotas.Count > 0 ? _quotas.Check : null);
        EndRevision(writer);
        return result;
    }

    private StoreResult<CompactionResponse> Compact(CompactionRequest request)
    {
        if (CheckWrite(invalid: null) is { } error)
            return error;
        if (request.Revision <= _state.CompactedRevision)
            return StoreError.Compacted;
        if (request.Revision > _state.Revision)
            return StoreError.FutureRevision;
        _state = _state.CompactedTo(request.Revision);
        return new CompactionResponse { Header = Header() };
    }

    private StoreResult<CompactionResponse> RaiseRevision(RaiseRevisionRequest request)
    {
        if (CheckWrite(RevisionRaises.Check(request, Revision)) is { } error)
            return error;
        JumpTo(request.Revision);
        return new CompactionResponse { Header = Header() };
    }

    /// <summary>Continues at a higher revision. The compaction cancels each watch that resumes at an earlier one.</summary>
    private void JumpTo(long revision)
    {
        if (revision > _state.Revision)
            _state = _state.CompactedTo(revision) with { Revision = revision };
    }

    /// <summary>
    /// Lists, activates or deactivates alarms. As in etcd, activating an active alarm changes nothing, and deactivating an inactive one
    /// returns an empty list. Undefined actions and alarms are ignored.
    /// </summary>
    private StoreResult<AlarmResponse> Alarm(AlarmRequest request)
    {
        var response = new AlarmResponse { Header = Header() };
        if (request.Action == AlarmRequest.Types.AlarmAction.Get)
        {
            response.Alarms.AddRange(AlarmRecords.List(_overlay, request.Alarm));
            return response;
        }

        var activate = request.Action == AlarmRequest.Types.AlarmAction.Activate;
        if (!Enum.IsDefined(request.Action) || !Enum.IsDefined(request.Alarm))
            return response;
        var key = AlarmRecords.Key(request.Alarm, request.MemberID);
        var isActive = _overlay.TryGet(key, out _);
        if (request.Alarm == AlarmType.None || (!isActive && !activate))
            return response;

        if (!activate)
            _overlay.Delete(key);
        else if (!isActive)
            _overlay.Put(key, ReadOnlyMemory<byte>.Empty);
        _state = _state with { Alarms = AlarmRecords.Summarize(_overlay) };
        response.Alarms.Add(new AlarmMember { MemberID = request.MemberID, Alarm = request.Alarm });
        return response;
    }

    private StoreResult<LeaseGrantResponse> LeaseGrant(LeaseGrantRequest request)
    {
        if ((CheckWrite(invalid: null, needsSpace: true) ?? LeaseTable.Grant(_overlay, request)) is { } error)
            return error;
        (_leaseChanges ??= []).Add(new(request.ID, new(request.ID, request.TTL)));
        return new LeaseGrantResponse { Header = Header(), ID = request.ID, TTL = request.TTL };
    }

    private CommandResult LeaseRevoke(long id, RevocationBatch? batch)
    {
        if (CheckWrite(invalid: null) is { } error)
            return new(null, error);
        var earlierEvents = _events.Count;
        var writer = BeginRevision();
        var notFound = batch is null ? LeaseTable.Revoke(_overlay, writer, id) : RevocationBatches.Apply(_overlay, writer, id, batch);
        if (notFound is not null)
            return new(null, notFound);
        EndRevision(writer);
        var lease = LeaseTable.Find(_overlay, id);
        var revoked = RevokedKeys.Of(Revision, CollectionsMarshal.AsSpan(_events)[earlierEvents..]);
        if (lease is null || writer.HasChanges)
            (_leaseChanges ??= []).Add(new(id, lease, revoked));
        return new(new LeaseRevokeResponse { Header = Header() }, null) { Revoked = revoked };
    }

    private StoreResult<SetQuotaResponse> SetQuota(Quota quota) =>
        (CheckWrite(invalid: null) ?? _quotas.Set(quota)) is { } error ? error : new SetQuotaResponse { Header = Header() };

    /// <summary>Applies a downgrade request. As in etcd, alarms do not prevent a downgrade.</summary>
    private StoreResult<DowngradeResponse> Downgrade(DowngradeRequest request) =>
        DowngradeRecord.Apply(_overlay, request) is { } error ? error : new DowngradeResponse { Header = Header() };

    /// <summary>Returns the validation error, if any, or an error if an active alarm blocks the write.</summary>
    private StoreError? CheckWrite(StoreError? invalid, bool needsSpace = false) =>
        invalid
        ?? (_state.Alarms.HasFlag(ActiveAlarms.Corrupt) ? StoreError.CorruptCluster
            : needsSpace && _state.Alarms.HasFlag(ActiveAlarms.NoSpace) ? StoreError.NoSpace
            : null);

    private RevisionWriter BeginRevision() => new(_overlay, _arena, _events, _state.Revision + 1, _state);

    private void EndRevision(RevisionWriter writer)
    {
        if (writer.HasChanges)
            _state = _state with { Revision = writer.Current };
    }

    private ResponseHeader Header() => new() { Revision = _state.Revision };
}
