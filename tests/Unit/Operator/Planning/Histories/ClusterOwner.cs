// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Tests.Pairs;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests.Histories;

/// <summary>Something that an administrator or a tool does, followed by all that the operator does about it.</summary>
internal sealed record Move(string Name, bool IsPossible, Action Make);

/// <summary>Makes the moves of a history, and keeps the truth about them in the <see cref="Installation"/> objects.</summary>
internal sealed class ClusterOwner(ClusterSet clusters)
{
    /// <summary>The number of the current move.</summary>
    public int Time { get; set; }

    public IEnumerable<Move> ListMoves()
    {
        var tools = new Tools(clusters, this);
        IEnumerable<Move> moves = [.. clusters.All.SelectMany(ListMovesOf), .. tools.ListMoves()];
        return moves.Where(move => move.IsPossible);
    }

    public void Approve(Installation one)
    {
        CommandRunner.Run(one.Run, one.Run.Cluster.Status.FindAction(ActionKinds.ApproveStart)!.Command);
        (one.ApprovedAt, one.WasFrozen, one.HasLostFailback) = (Time, false, false);
        one.Standing = one.Standing == Standing.Superseded ? Standing.Unrelated : one.Standing;
    }

    private static void Reinstall(Installation one)
    {
        one.Delete(withVolumes: false);
        one.Apply(one.Run.Cluster.Spec.Bootstrap);
    }

    private static void Park(Installation one, bool isParked)
    {
        one.Run.ChangeSpec(spec => spec.Hibernated = isParked);
        one.WasStopped = true;
    }

    private static void Install(Installation one, Standing role)
    {
        one.Standing = role;
        one.Apply(bootstrap: null);
    }

    private IEnumerable<Move> ListMovesOf(Installation one)
    {
        var (rightful, status) = (clusters.Rightful, one.Run.Cluster.Status);
        var canFollow = one.IsFree && one.Name != "copy" && rightful is { AcceptsWrites: true };
        var follows = one is { Standing: Standing.Standby, Runs: true } && one.Run.Cluster.Spec.Bootstrap is not null
            && rightful is not null && one.Source == rightful && one.Run.Standby.SourceId == rightful.Run.Raft.Id;
        var canBeReused = one is { IsFree: true, Name: "db", Standing: not Standing.Rightful };
        var isSpare = one is { Name: "copy", IsFree: true };
        var canBeRecovered = one is { Exists: true, Standing: not Standing.Standby } && (one.Runs || one.IsLost)
            && status is { Bootstrapped: true, Members: [_, ..] } && one.Run.Cluster.Spec.Hibernated != true;
        var isDeleted = one is { Exists: false, HasManifest: true };
        return
        [
            new($"install {one}", Time == 1, () => Install(one, Standing.Rightful)),
            new($"create standby {one}", canFollow, () => CreateStandby(one)),
            new($"promote {one}", (canFollow || follows) && rightful!.AcceptsWrites, () => PromoteAsPlanned(one)),
            new($"force {one}", canFollow || follows, () => PromoteByForce(one)),
            new($"drill {one}", canFollow || follows, () => Drill(one)),
            new($"release {one}", status.FindAction(ActionKinds.ReleaseSource) is not null && rightful?.Runs != true, () => Release(one)),
            new($"lose {one}", one.Runs, () => one.SetLost(true)),
            new($"recover the nodes of {one}", one.IsLost, () => one.SetLost(false)),
            new($"recover {one} from its backup", canBeRecovered, () => Recover(one)),
            new($"delete {one}", one.Exists, () => one.Delete(withVolumes: false)),
            new($"delete {one} with its PVCs", one.HasVolumes, () => one.Delete(withVolumes: true)),
            new($"reinstall {one}", one.HasManifest, () => Reinstall(one)),
            new($"apply the first manifest of {one}", isDeleted && one.Run.Cluster.Spec.Bootstrap is not null, () => one.Apply(null)),
            new($"reuse the name {one}", canBeReused, () => Install(one, Standing.Unrelated)),
            new($"approve {one}", status.FindAction(ActionKinds.ApproveStart) is not null, () => Approve(one)),
            new($"park {one}", one is { Runs: true }, () => Park(one, true)),
            new($"wake {one}", one.IsParked, () => Park(one, false)),
            new($"restore as {one}", rightful is not null && (one == rightful || isSpare), () => Restore(one)),
        ];
    }

    private void CreateStandby(Installation standby)
    {
        var source = clusters.Rightful!;
        var domain = source.IsRemote == standby.IsRemote ? "" : ".space.svc.elsewhere.local";
        standby.Source = source;
        standby.Apply(ClusterOperation.Follow($"http://{source.Name}-client{domain}:2379"));
        clusters.Settle();
        Assert.Equal(StandbyPhases.Following, standby.Run.Cluster.Status.Phase);
    }

    private void PromoteAsPlanned(Installation standby)
    {
        var source = clusters.Rightful!;
        Promote(standby, PromotionAction.Begin, beforehand: static () => { });
        (source.WasFrozen, source.WasStopped, source.DoubtedAt) = (true, true, Time);
        Supersede(source, standby, BlindSpot.SuccessorDeleted);
    }

    private void PromoteByForce(Installation standby)
    {
        var source = clusters.Rightful!;
        Promote(standby, PromotionAction.Force, beforehand: () => source.SetLost(true));
        Supersede(source, standby, source.IsRemote == standby.IsRemote ? BlindSpot.SuccessorDeleted : BlindSpot.ForcedElsewhere);
    }

    private void Drill(Installation standby)
    {
        Promote(standby, PromotionAction.Force, beforehand: () => standby.IsCutOff = true);
        standby.Standing = Standing.Unrelated;
    }

    private void Promote(Installation standby, PromotionAction action, Action beforehand)
    {
        if (standby.IsFree)
            CreateStandby(standby);
        var (source, hadContact) = (standby.Source!, standby.Run.Standby.IsSourceRunning);
        beforehand();
        clusters.Settle();

        if (action == PromotionAction.Force)
            CommandRunner.Run(standby.Run, standby.Run.Cluster.Status.FindAction(ActionKinds.ForcePromotion)?.Command);
        standby.Run.Standby.Request(action);
        for (var second = 0; standby.Phase != StandbyPhases.Promoted; second++)
        {
            Assert.True(second < 60, $"{standby} is not promoted");
            clusters.RunSecond();
            if (action == PromotionAction.Begin && standby.Run.Standby.IsSourceFrozen)
                source.Run.Standby.SetFrozen(true);
        }

        (standby.PromotedAt, standby.WasFrozen) = (Time, false);
        if (!standby.IsRemote)
            NotePromotion(standby, source, hadContact);
    }

    private void NotePromotion(Installation promoted, Installation source, bool hadContact)
    {
        // The operator can distinguish a remote source from a local namesake only while both exist.
        if (source.IsRemote)
        {
            var namesake = clusters[source.Name];
            if (!hadContact || namesake.Run.Kubernetes.Claims.Values.All(claim => claim.ClusterId is null))
                namesake.DoubtedAt = Time;
            return;
        }

        source.DoubtedAt = Time;
        foreach (var (earlier, time) in source.Replaced.Where(each => each.Key != promoted))
            promoted.Replaced[earlier] = time;
        promoted.Replaced[source] = Time;
        foreach (var loser in promoted.Replaced.Keys.Where(loser => loser.Replaced.ContainsKey(promoted)))
        {
            loser.Replaced.Remove(promoted);
            loser.HasLostFailback = true;
        }
    }

    private void Release(Installation frozen)
    {
        frozen.Run.Standby.Request(PromotionAction.Force);
        CommandRunner.Run(frozen.Run, frozen.Run.Cluster.Status.FindAction(ActionKinds.ReleaseSource)!.Command);
        (frozen.WasFrozen, frozen.HasLostFailback) = (false, false);
        Supersede(clusters.Rightful, frozen, BlindSpot.SourceReleased);
    }

    /// <summary>Approves the recovery whether or not the status offers that.</summary>
    private void Recover(Installation one)
    {
        one.LoseVolumesBesideBackup();
        for (var second = 0; one.Run.Cluster.Status.Recovery?.State != RecoveryStates.Proposed; second++)
        {
            Assert.True(second < 400, $"no recovery of {one} is proposed");
            clusters.RunSecond();
        }

        one.Run.Approve(one.Run.Cluster.Status.Recovery.Proposal!);
    }

    /// <summary>Under the same name, the guide deletes the PVCs first.</summary>
    private void Restore(Installation target)
    {
        var original = clusters.Rightful!;
        original.Delete(withVolumes: original == target);
        Supersede(original, target, BlindSpot.RestoredUnderAnotherName);
        target.Run.Agent.Backups.Clear();
        target.Run.Agent.AddBackup("backup", "1", []);
        target.Apply(new() { Backup = new() { Name = "backup" } });
    }

    private static void Supersede(Installation? former, Installation successor, BlindSpot blindSpot)
    {
        if (former is not null)
            (former.Standing, former.BlindSpot) = (Standing.Superseded, blindSpot);
        successor.Standing = Standing.Rightful;
    }
}
