// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Auth;
using Raft.KeyValue.Requests;
using Raft.KeyValue.Standby;
using Raft.Protocol.V1;
using Change = Raft.Protocol.V1.StandbyChange.ActionOneofCase;

namespace Raft.KeyValue;

// The commands of a standby and of its source.
public sealed partial class StoreTransaction
{
    internal StandbyState Standby => _standby.State;

    /// <summary>Makes the imported snapshot of a source the data of its standby.</summary>
    public void BeginFollowing(StandbyState state) => _standby.Set(state);

    /// <summary>Users can change in a standby, because the agent copies them with ordinary requests.</summary>
    private StoreError? CheckServing(Command command) =>
        !Standby.Serves && (RequestShape.NeedsServing(command) || (Standby.IsFrozen && AuthTable.IsSupported(command.OperationCase)))
            ? StandbyErrors.ForClients(Standby)
            : null;

    private StoreResult<StandbyStatus> ChangeStandby(StandbyChange change, long unixMs)
    {
        var error = change.ActionCase switch
        {
            Change.Changes => ApplySource(change.Changes, unixMs),
            Change.Report => _standby.Report(change.Report, unixMs),
            Change.Phase => _standby.ChangePhase(change.Phase, Revision, unixMs),
            Change.ForceAtRevision => Force(change.ForceAtRevision, unixMs),
            Change.Freeze => _standby.Freeze(change.Freeze),
            Change.Release => Release(change.Release),
            Change.Passwords => SetPasswords(change.Passwords),
            _ => StandbyErrors.InvalidChange,
        };
        return error is null ? new StandbyStatus() : error;
    }

    private StoreError? ApplySource(SourceChanges changes, long unixMs)
    {
        var replay = new SourceReplay(_overlay, _standby, _leaseChanges ??= [], unixMs);
        var error = CheckWrite(replay.Check(changes, Revision), needsSpace: RequestShape.MayPut(changes));
        if (error is null)
            replay.Apply(changes, Revision, BeginRevision, EndRevision);
        return error;
    }

    /// <summary>The other cluster may have reached later revisions, so clients must reload, as after a restore.</summary>
    private StoreError? Force(long approvedRevision, long unixMs)
    {
        if (_standby.Force(approvedRevision, Revision, unixMs) is { } error)
            return error;

        DeleteStagedChanges();
        var raised = Revision + StandbyState.ForcedRevisionBump;
        _state = _state.CompactedTo(raised) with { Revision = raised };
        return null;
    }

    private StoreError? Release(ulong id)
    {
        _standby.Release(id);
        return null;
    }

    private StoreError? SetPasswords(PasswordHashes passwords)
    {
        if (!Standby.IsStandby)
            return StandbyErrors.NotStandby;

        // An unchanged password keeps its tokens.
        foreach (var user in passwords.Users.Where(user => _auth.State.FindUser(user.Name) is { } own && own.PasswordHash != user.Hash))
        {
            _auth.Apply(new Command
            {
                AuthUserChangePassword = new() { Name = user.Name, HashedPassword = user.Hash.ToBase64() },
                PermitsPassword = true,
            });
        }

        return null;
    }

    /// <summary>
    /// A recovery can lose the end of an attempt, so it abandons the attempt. The new cluster ID then makes the freeze look like that of
    /// another standby, which the agent never releases.
    /// </summary>
    private void ResetStandby(bool keepsStandby)
    {
        if (keepsStandby)
        {
            _standby.Abandon("the standby has been recovered", Standby.PhaseUnixMs);
            return;
        }

        DeleteStagedChanges();
        _standby.Set(new());
    }

    private void DeleteStagedChanges()
    {
        if (Standby.StagedChanges == 0)
            return;

        StagedChanges.Delete(_overlay, [.. StagedChanges.ReadParts(_overlay)]);
        _standby.Change(static next => next.StagedChanges = 0);
    }
}
