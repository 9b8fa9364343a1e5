// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning;

internal enum GrowthState
{
    /// <summary>The cluster needs no additional pod.</summary>
    None,
    Growing,

    /// <summary>The additional pods give way for now.</summary>
    Withdrawn,
}

/// <summary>Decides whether the additional pods of a move or a scale-out may exist now. They give way to the existing members.</summary>
/// <remarks>
/// A pod that waits for a node takes the next free one, even if a member has left it only to restart. The rules for scaling withdraw and
/// restore such a pod, because they follow <see cref="Size"/>.
/// </remarks>
internal sealed class ClusterGrowth
{
    /// <summary>Long enough for an autoscaler to react. Its new node causes the next attempt.</summary>
    public static readonly TimeSpan FirstPatience = TimeSpan.FromMinutes(3);

    /// <summary>Long enough for a slow provisioner.</summary>
    public static readonly TimeSpan LongPatience = TimeSpan.FromMinutes(10);

    public static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(5);

    private readonly ClusterFacts _facts;
    private readonly VolumeMove _move;
    private readonly string _image;
    private readonly Operations _ongoing;
    private readonly List<MemberSlot> _regular;
    private readonly List<MemberSlot> _additional;

    /// <param name="image">The image for new pods.</param>
    public ClusterGrowth(ClusterFacts facts, RecordedProgress progress, VolumeMove move, string image, Operations ongoing)
    {
        (_facts, _move, _image, _ongoing) = (facts, move, image, ongoing);

        // The first three members are more urgent than any restart, and a new cluster has none to give way to.
        var wanted = facts.Desired.Replicas + (IsForMove ? 1 : 0);
        var regular = IsForMove || !facts.MembersKnown || progress.IsCreating
            ? facts.Desired.Replicas
            : Math.Min(wanted, Math.Max(3, facts.Slots.LastOrDefault(slot => slot.Member is not null)?.Ordinal + 1 ?? 0));
        _regular = [.. facts.Slots.Where(slot => slot.Ordinal < regular)];
        _additional = [.. facts.Slots.Where(slot => slot.Ordinal >= regular && slot.Ordinal < wanted)];
        Withdrawal = !facts.MembersKnown || facts.Desired.Problems.Count > 0 ? facts.Status.Withdrawal
            : regular < wanted ? FindWithdrawal()
            : null;
        Size = regular < wanted && (IsInForce(Withdrawal) ? CanWithdraw() : CompetesForNode()) ? regular : wanted;
        State = Size < wanted ? GrowthState.Withdrawn : regular < wanted ? GrowthState.Growing : GrowthState.None;
    }

    public GrowthState State { get; }

    /// <summary>The number of members that the cluster should have now, including the temporary member of a move.</summary>
    public int Size { get; }

    /// <summary><c>spec.replicas</c>, without the pods that have been withdrawn.</summary>
    public int Replicas => Math.Min(_facts.Desired.Replicas, Size);

    public Operations Operations => (State == GrowthState.Withdrawn ? Operations.Withdrawal : Operations.None)
        | (_facts.StatefulSetReplicas != Replicas || Size != Replicas ? Operations.Resizing : Operations.None);

    /// <inheritdoc cref="RaftClusterStatus.Withdrawal"/>
    public WithdrawalStatus? Withdrawal { get; }

    /// <summary>Why a pod could not start with the present spec and nodes, or null.</summary>
    public string? Obstacle => Withdrawal is { } latest && IsUnchangedSince(latest) ? latest.Cause : null;

    private int Nodes => _facts.Observation.Nodes.Count(node => node.Accepts(_facts.Desired.Cluster.Spec.Placement));

    private bool IsForMove => _move.State == MoveState.WithTemporary;

    private bool IsUpdateDue => _facts.Desired.Problems.Count == 0 && Precedence.Allows(DueChange.Preemption, _ongoing)
        && _regular.Exists(slot => slot.Pod is { } pod && pod.TemplateHash != TemplateHash.Of(_facts.TemplateWith(_image)));

    /// <summary>Whether the slot must wait for a lower one. A gap between the members could not be withdrawn.</summary>
    public bool WouldLeaveGap(MemberSlot slot) => _additional.Exists(lower => lower.Ordinal < slot.Ordinal && !lower.AwaitsIdentity);

    private bool IsUnchangedSince(WithdrawalStatus withdrawal) =>
        withdrawal.Generation == _facts.Desired.Cluster.Metadata.Generation && withdrawal.Nodes >= Nodes;

    private bool IsInForce(WithdrawalStatus? withdrawal) => withdrawal is not null && (IsUpdateDue
        || (IsForMove && IsUnchangedSince(withdrawal) && _facts.Now.UtcDateTime - withdrawal.At < RetryInterval));

    private WithdrawalStatus? FindWithdrawal()
    {
        var previous = _facts.Status.Withdrawal;
        if (IsInForce(previous))
            return previous;

        // The pod of a scale-out may replace a lost member, so only an update interrupts its wait.
        if (!IsForMove && !IsUpdateDue)
            return null;
        var isRetry = previous is not null && IsUnchangedSince(previous) && _additional.TrueForAll(slot => slot.Member is null);
        var patience = IsUpdateDue ? MemberSlot.StartTimeout : isRetry ? LongPatience : FirstPatience;
        if (_additional.Concat(_regular.Where(IsDisplaced)).FirstOrDefault(slot => slot.IsStuckAt(_facts.Now, patience)) is not { } stuck
            || !CanWithdraw())
            return isRetry ? previous : null;
        return new()
        {
            Cause = $"{stuck.Name} cannot start: {stuck.Trouble}",
            At = _facts.Now.UtcDateTime,
            Generation = _facts.Desired.Cluster.Metadata.Generation,
            Nodes = Nodes,
        };
    }

    /// <summary>Whether a pod might get the temporary member's node. A warning is about the pod's volume instead.</summary>
    private bool IsDisplaced(MemberSlot slot) => slot is { Pod.Node: null, Warning: null }
        && _additional is [{ Member: not null, Pod.Node: { } node }]
        && _facts.Observation.Nodes.All(other => other.Name != node || other.Accepts(_facts.Desired.Cluster.Spec.Placement));

    /// <summary>A voter leaves only if a quorum of the others has all data, on volumes that will last.</summary>
    private bool CanWithdraw() => !IsForMove ? AreEmpty()
        : !_additional.Exists(slot => slot.IsVoter) || Quorum.Size(_regular.Count)
            <= _regular.Count(slot => slot.IsCurrent && (_move.IsApproved || !_facts.HasDoomedVolume(slot)));

    private bool AreEmpty() =>
        _additional.TrueForAll(slot => slot.Member is null && (slot.Pod is null || slot.IsUninitialized(_facts.Desired.Uid)));

    /// <summary>A pod that had been waiting for a while before the additional ones existed has another problem.</summary>
    private bool CompetesForNode() => AreEmpty() && _regular.Exists(slot => slot.Pod switch
    {
        null => true,
        { Terminating: true } pod => pod.NodeLost != true,
        { Node: null } pod => (_additional.Min(other => other.Pod?.CreatedAt) ?? _facts.Now) - pod.CreatedAt < MemberSlot.StartTimeout,
        _ => false,
    });
}
