// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Writing;
using Raft.Protocol.V1;
using static Raft.Protocol.V1.StandbyState.Types;

namespace Raft.KeyValue.Standby;

/// <summary>
/// The replicated state of a standby or of its frozen source, within one transaction. The log decides between a promotion and its
/// abandonment, so any number of agents and users can act at once, and repeat their requests.
/// </summary>
internal sealed class StandbyTable(Overlay overlay, StandbyState state)
{
    /// <summary>The state as of the last applied command. Other threads read it, so each change replaces it.</summary>
    public StandbyState State { get; private set; } = state;

    public static StandbyState Load(IStateReader reader) =>
        reader.TryGet(KeyLayout.Standby.Span, out var record) ? StandbyState.Parser.ParseFrom(record.Span) : new();

    public void Change(Action<StandbyState> change)
    {
        var next = State.Clone();
        change(next);
        Set(next);
    }

    /// <summary>Clusters that have never been a standby store no record.</summary>
    public void Set(StandbyState next)
    {
        if (next.CalculateSize() > 0)
            overlay.Put(KeyLayout.Standby, next.ToByteArray());
        else if (State.CalculateSize() > 0)
            overlay.Delete(KeyLayout.Standby);
        State = next;
    }

    /// <summary>Applies any change except those of the source's keys and leases.</summary>
    public StoreError? Apply(StandbyChange change, AuthTable auth, long revision, long unixMs) => change.ActionCase switch
    {
        StandbyChange.ActionOneofCase.Report => Report(change.Report, unixMs),
        StandbyChange.ActionOneofCase.Phase => ChangePhase(change.Phase, revision, unixMs),
        StandbyChange.ActionOneofCase.ForceAtRevision => Force(change.ForceAtRevision, revision, unixMs),
        StandbyChange.ActionOneofCase.Freeze => Freeze(change.Freeze),
        StandbyChange.ActionOneofCase.Release => Release(change.Release),
        StandbyChange.ActionOneofCase.BeginStop => BeginStop(change.BeginStop),
        StandbyChange.ActionOneofCase.Passwords => SetPasswords(change.Passwords, auth),
        StandbyChange.ActionOneofCase.Skip => CheckSkip(change.Skip, revision),
        _ => StandbyErrors.InvalidChange,
    };

    /// <summary>
    /// A recovery can lose the end of an attempt, so it abandons the attempt. The new cluster ID then makes the freeze look like that of
    /// another standby, which the agent never releases.
    /// </summary>
    public void ResetForRestore(bool keepsStandby)
    {
        if (keepsStandby)
        {
            Abandon("the standby has been recovered", State.PhaseUnixMs);
            return;
        }

        DeleteStagedChanges();
        Set(new());
    }

    private StoreError? Report(ReportChange change, long unixMs)
    {
        if (!State.IsStandby)
            return StandbyErrors.NotStandby;
        if (change.Report is not { } report)
            return StandbyErrors.InvalidChange;

        Change(next =>
        {
            // Two agents can overlap, and the findings of one must not get lost.
            var earlier = next.Report ?? new();
            (next.Report, next.ReportUnixMs) = (report.Clone(), unixMs);
            next.Report.IsCompared |= earlier.IsCompared;
            next.Report.HasOldPasswords |= earlier.HasOldPasswords && report.IsEtcd;
            next.ContactUnixMs = change.HasContact ? unixMs : next.ContactUnixMs;
            next.CurrentUnixMs = change.HasLagMs ? unixMs - change.LagMs : next.CurrentUnixMs;
            next.MaySourceBeFrozen &= next.Phase >= Phase.Freezing || change.ReleasedAttempt < next.Attempt;
        });
        if (change.Divergence.Length > 0)
            Diverge(change.Divergence, unixMs);
        return null;
    }

    public void Diverge(string cause, long unixMs)
    {
        Abandon(cause, unixMs);
        Change(next => next.Divergence = next.Divergence.Length > 0 ? next.Divergence : cause);
    }

    /// <summary>Ends the current attempt, if there is one. Only then may the agent release the source.</summary>
    public void Abandon(string reason, long unixMs)
    {
        if (!State.IsPromoting)
            return;
        Change(next => (next.Phase, next.PhaseUnixMs, next.AbandonedBecause, next.IsStopping) = (Phase.Following, unixMs, reason, false));
    }

    private StoreError? ChangePhase(PhaseChange change, long revision, long unixMs)
    {
        var isCurrent = change.Attempt == State.Attempt;
        if (State.Phase == Phase.None)
            return StandbyErrors.NotStandby;
        if (isCurrent && change.Phase == State.Phase)
            return null;
        if (change.IsTimeout && State.HasStopBegun)
            return StandbyErrors.OtherPhase;
        if (isCurrent && change.Phase == Phase.Following && State.IsPromoting)
        {
            Abandon(change.Reason, unixMs);
            return null;
        }

        var isNext = change.Phase == Phase.Requested ? change.Attempt == State.Attempt + 1 : isCurrent;
        if (!State.IsStandby || !isNext || change.Phase != State.Phase + 1)
            return StandbyErrors.OtherPhase;
        if (State.Divergence.Length > 0)
            return StandbyErrors.Diverged;
        if (change.Phase == Phase.Requested && change.TimeoutMs <= 0)
            return StandbyErrors.InvalidChange;
        if (change.Phase == Phase.Drained && (change.Revision != revision || State.StagedChanges > 0))
            return StandbyErrors.MissingChanges;

        Change(next => Enter(next, change, revision, unixMs));
        return null;
    }

    private StoreError? BeginStop(uint attempt)
    {
        if (attempt != State.Attempt || State.Phase is not (Phase.Drained or Phase.Confirmed))
            return StandbyErrors.OtherPhase;

        Change(static next => next.IsStopping = true);
        return null;
    }

    private StoreError? CheckSkip(RevisionSkip skip, long revision)
    {
        if (!State.IsStandby)
            return StandbyErrors.NotStandby;
        if (State.Divergence.Length > 0)
            return StandbyErrors.Diverged;
        if (skip.To <= skip.From || skip.To > StoreState.RevisionJumpMax)
            return StandbyErrors.InvalidChange;
        if (revision >= skip.To)
            return null;
        if (State.Phase >= Phase.Drained)
            return StandbyErrors.OtherPhase;
        return revision == skip.From && State.StagedChanges == 0 ? null : StandbyErrors.MissingChanges;
    }

    private StoreError? Force(long approvedRevision, long revision, long unixMs)
    {
        if (State.Serves)
            return StandbyErrors.NotStandby;
        if (approvedRevision != revision)
            return StandbyErrors.OtherRevision;
        // Released entries have this result. A member refuses to propose the change for a stalled standby too.
        if (State.HasSourceAt(unixMs) && State.Stall is null)
            return StandbyErrors.SourceRuns;

        Change(next =>
        {
            if (next.IsStandby)
                (next.Phase, next.PhaseUnixMs, next.PromotedRevision, next.WasForced) = (Phase.Promoted, unixMs, revision, true);
            next.FrozenBy = 0;
        });
        DeleteStagedChanges();
        return null;
    }

    private StoreError? Freeze(ulong id)
    {
        if (State.IsStandby)
            return StandbyErrors.Following with { Kind = StoreErrorKind.FailedPrecondition };
        if (State.IsFrozen && State.FrozenBy != id)
            return StandbyErrors.FrozenByOther(State.FrozenBy);

        Change(next => next.FrozenBy = id);
        return null;
    }

    /// <summary>Ignores another ID, because a delayed request of an earlier attempt must not release a later one.</summary>
    private StoreError? Release(ulong id)
    {
        if (State.FrozenBy == id)
            Change(static next => next.FrozenBy = 0);
        return null;
    }

    private StoreError? SetPasswords(PasswordHashes passwords, AuthTable auth)
    {
        if (!State.IsStandby)
            return StandbyErrors.NotStandby;
        // An unchanged password keeps its tokens.
        foreach (var user in passwords.Users.Where(user => auth.State.FindUser(user.Name) is { } own && own.PasswordHash != user.Hash))
        {
            auth.Apply(new Command
            {
                AuthUserChangePassword = new() { Name = user.Name, HashedPassword = user.Hash.ToBase64() },
                PermitsPassword = true,
            });
        }

        return null;
    }

    private void DeleteStagedChanges()
    {
        if (State.StagedChanges == 0)
            return;
        StagedChanges.Delete(overlay, [.. StagedChanges.ReadParts(overlay)]);
        Change(static next => next.StagedChanges = 0);
    }

    private static void Enter(StandbyState next, PhaseChange change, long revision, long unixMs)
    {
        (next.Phase, next.Attempt) = (change.Phase, change.Attempt);

        // The timeout applies to the whole freeze.
        if (change.Phase is not (Phase.Drained or Phase.Confirmed))
            next.PhaseUnixMs = unixMs;
        if (change.Phase == Phase.Requested)
            (next.TimeoutMs, next.AcceptsOldPasswords, next.AbandonedBecause) = (change.TimeoutMs, change.AcceptsOldPasswords, "");
        next.MaySourceBeFrozen |= change.Phase == Phase.Freezing;
        next.PromotedRevision = change.Phase == Phase.Promoted ? revision : 0;
    }
}
