// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning;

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

    private readonly ClusterView _view;
    private readonly List<MemberSlot> _regular;
    private readonly List<MemberSlot> _additional;

    public ClusterGrowth(ClusterView view)
    {
        // The first three members are more urgent than any restart, and a new cluster has none to give way to.
        var wanted = view.Desired.Replicas + (view.Move.NeedsTemporaryMember ? 1 : 0);
        var regular = view.Move.NeedsTemporaryMember || !view.MembersKnown || view.Status.Phase == Phases.Creating
            ? view.Desired.Replicas
            : Math.Min(wanted, Math.Max(3, view.Slots.LastOrDefault(slot => slot.Member is not null)?.Ordinal + 1 ?? 0));
        _view = view;
        _regular = [.. view.Slots.Where(slot => slot.Ordinal < regular)];
        _additional = [.. view.Slots.Where(slot => slot.Ordinal >= regular && slot.Ordinal < wanted)];
        Withdrawal = !view.MembersKnown || view.Desired.Problems.Count > 0 ? view.Status.Withdrawal
            : regular < wanted ? FindWithdrawal()
            : null;
        Size = regular < wanted && (IsInForce(Withdrawal) ? CanWithdraw() : CompetesForNode()) ? regular : wanted;
        IsWithdrawn = Size < wanted;
    }

    /// <summary>The number of pods that the cluster should have now.</summary>
    public int Size { get; }

    public bool IsWithdrawn { get; }

    /// <inheritdoc cref="RaftClusterStatus.Withdrawal"/>
    public WithdrawalStatus? Withdrawal { get; }

    /// <summary>Why a pod could not start with the present spec and nodes, or null.</summary>
    public string? Obstacle => Withdrawal is { } latest && IsUnchangedSince(latest) ? latest.Cause : null;

    private int Nodes => _view.Observation.Nodes.Count(node => node.Accepts(_view.Desired.Cluster.Spec.Placement));

    /// <summary>A member whose PVC is marked for deletion cannot restart, so its move precedes the update.</summary>
    private bool IsUpdateDue => _view.Desired is { Problems.Count: 0, Cluster.Spec.Updates.Hold: false } && !_view.Secrets.IsPending
        && _view.Upgrade.Record?.State is not (UpgradeStates.BackingUp or UpgradeStates.Stopped)
        && _regular.Exists(slot => slot.Pod is { } pod && pod.TemplateHash != _view.DesiredHash) && !_regular.Exists(_view.Move.IsDeleting);

    /// <summary>Whether the slot must wait for a lower one. A gap between the members could not be withdrawn.</summary>
    public bool WouldLeaveGap(MemberSlot slot) => _additional.Exists(lower => lower.Ordinal < slot.Ordinal && !lower.AwaitsIdentity);

    private bool IsUnchangedSince(WithdrawalStatus withdrawal) =>
        withdrawal.Generation == _view.Desired.Cluster.Metadata.Generation && withdrawal.Nodes >= Nodes;

    private bool IsInForce(WithdrawalStatus? withdrawal) => withdrawal is not null && (IsUpdateDue
        || (_view.Move.NeedsTemporaryMember && IsUnchangedSince(withdrawal) && _view.Now.UtcDateTime - withdrawal.At < RetryInterval));

    private WithdrawalStatus? FindWithdrawal()
    {
        var previous = _view.Status.Withdrawal;
        if (IsInForce(previous))
            return previous;

        // The pod of a scale-out may replace a lost member, so only an update interrupts its wait.
        if (!_view.Move.NeedsTemporaryMember && !IsUpdateDue)
            return null;
        var isRetry = previous is not null && IsUnchangedSince(previous) && _additional.TrueForAll(slot => slot.Member is null);
        var patience = IsUpdateDue ? MemberSlot.StartTimeout : isRetry ? LongPatience : FirstPatience;
        if (_additional.Concat(_regular.Where(IsDisplaced)).FirstOrDefault(slot => slot.IsStuckAt(_view.Now, patience)) is not { } stuck
            || !CanWithdraw())
            return isRetry ? previous : null;
        return new()
        {
            Cause = $"{stuck.Name} cannot start: {stuck.Trouble}",
            At = _view.Now.UtcDateTime,
            Generation = _view.Desired.Cluster.Metadata.Generation,
            Nodes = Nodes,
        };
    }

    /// <summary>Whether a pod might get the temporary member's node. A warning is about the pod's volume instead.</summary>
    private bool IsDisplaced(MemberSlot slot) => slot is { Pod.Node: null, Warning: null }
        && _additional is [{ Member: not null, Pod.Node: { } node }]
        && _view.Observation.Nodes.All(other => other.Name != node || other.Accepts(_view.Desired.Cluster.Spec.Placement));

    /// <summary>A voter leaves only if a quorum of the others has all data, on volumes that will last.</summary>
    private bool CanWithdraw() => !_view.Move.NeedsTemporaryMember ? AreEmpty()
        : !_additional.Exists(slot => slot.IsVoter) || Quorum.Size(_regular.Count)
            <= _regular.Count(slot => slot.IsCurrent && (_view.Move.IsApproved || !_view.Move.IsDeleting(slot)));

    private bool AreEmpty() =>
        _additional.TrueForAll(slot => slot.Member is null && (slot.Pod is null || slot.IsUninitialized(_view.Desired.Uid)));

    /// <summary>A pod that had been waiting for a while before the additional ones existed has another problem.</summary>
    private bool CompetesForNode() => AreEmpty() && _regular.Exists(slot => slot.Pod switch
    {
        null => true,
        { Terminating: true } pod => pod.NodeLost != true,
        { Node: null } pod => (_additional.Min(other => other.Pod?.CreatedAt) ?? _view.Now) - pod.CreatedAt < MemberSlot.StartTimeout,
        _ => false,
    });
}
