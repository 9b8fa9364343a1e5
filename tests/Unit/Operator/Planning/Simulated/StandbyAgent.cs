// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Observation;
using static Raft.Operator.Api.StandbyPhases;

namespace Raft.Operator.Planning.Tests.Simulated;

/// <summary>Simulates the replicated state of a standby, its source, and an agent that completes one phase per second.</summary>
internal sealed class StandbyAgent(OperatorSimulation run)
{
    private string? _phase;
    private long _attempt;
    private bool _isRequested;
    private bool _wasForced;
    private DateTimeOffset? _promotedAt;
    private DateTimeOffset _currentAt;

    /// <summary>Whether the current agent has checked the frozen source while that was running.</summary>
    private bool _hasWatched;

    public AgentDeploymentView? Deployment { get; private set; }

    public FreezeRecord? Freeze { get; set; }

    public ClusterId SourceId { get; set; } = new(0x50);

    /// <summary>The source rejects the certificate of a stalled agent.</summary>
    public AgentApi.AgentStatus? OldSource => _wasForced && IsSourceRunning && Deployment is not null
        ? new() { IsOldSourceWritable = !IsStalled, OldSourceRefusal = IsStalled ? "it rejects the certificate" : null }
        : null;

    public bool IsSourceRunning { get; set; } = true;

    /// <summary>Whether a user must stop the source during a promotion, and confirm that.</summary>
    public bool IsSourceEtcd { get; set; }

    /// <summary>Whether the agent cannot follow, although the source may respond.</summary>
    public bool IsStalled { get; set; }

    public bool IsSourceFrozen { get; private set; }

    public bool IsInterrupted => View?.Status is { Phase: Stalled } or { Phase: not Promoted, SourceResponds: false };

    public bool AwaitsStop => IsEtcdDrained && View!.Status.SourceResponds;

    /// <summary>Whether the next second changes the phase or releases the source.</summary>
    public bool IsBusy => View?.Status is { SourceResponds: true } status && !AwaitsStop && (status.IsPromoting() || IsSourceFrozen);

    private bool IsEtcdDrained => IsSourceEtcd && _phase is Drained or Confirmed;

    public StandbyView? View => _phase is null ? null : new(new()
    {
        Phase = _phase == Following && IsStalled ? Stalled : _phase,
        Attempt = _attempt,
        Revision = 7,
        Compared = true,
        SourceResponds = _phase != Promoted && IsSourceRunning && Deployment is not null,
        SourceIsEtcd = IsSourceEtcd,
        SourceMayBeFrozen = IsSourceFrozen,
    })
    {
        HasAgent = Deployment is not null,
        Source = _phase == Frozen && _promotedAt is null ? null
            : new("", SourceId, _phase == Promoted ? _promotedAt ??= run.Kubernetes.Now : _promotedAt, _wasForced),
        CurrentAt = _currentAt,
        IsUnwatched = IsEtcdDrained && !IsSourceRunning && !_hasWatched,
        Problem = IsStalled ? "the login was rejected" : _phase == Confirmed && IsSourceEtcd && IsSourceRunning ? "etcd responds" : null,
    };

    public void Import()
    {
        Assert.True(_phase is null, "a cluster imports for a second time");
        (_phase, _currentAt) = (Following, run.Kubernetes.Now);
    }

    /// <summary>Makes the cluster a frozen source, or releases it.</summary>
    public void SetFrozen(bool isFrozen) => _phase = isFrozen ? Frozen : _promotedAt is null ? null : Promoted;

    /// <summary>Ends the replicated state, whose volumes have been emptied.</summary>
    public void Forget() => (_phase, _attempt, _wasForced, _promotedAt, IsSourceFrozen) = (null, 0, false, null, false);

    /// <summary>Sets the annotation as the plugin does, from the status that the operator has last written.</summary>
    public void Request(PromotionAction action)
    {
        if (run.Cluster.Status is not { Standby: { } status, ClusterId: { } id })
            return;
        var number = action == PromotionAction.Force ? status.Revision : status.Attempt + (action == PromotionAction.Begin ? 1 : 0);
        run.Cluster.SetAnnotation(Labels.Promote, new PromotionRequest(action, ClusterId.Parse(id)!.Value, number).ToString());
        _isRequested |= action != PromotionAction.Cancel;
    }

    public void Execute(StandbyStep step)
    {
        switch (step)
        {
            case StandbyStep.ApplyFollowAgent apply:
                Assert.True(_phase != Promoted || _wasForced, "an agent is started after a planned promotion");
                Assert.False(IsEtcdDrained && _hasWatched, "the agent is restarted while it vouches for etcd");
                var cached = apply.Deployment with { Spec = null };
                Deployment = AgentDeploymentView.From(cached, []) with { Uid = Deployment?.Uid ?? run.Kubernetes.NextUid() };
                break;
            case StandbyStep.DeleteFollowAgent delete when delete.Uid == Deployment?.Uid:
                Assert.True(_phase == Promoted || !IsSourceFrozen, "the agent is deleted before it has released the source");
                Deployment = null;
                break;
            case StandbyStep.RequestPromotion request when run.Raft.HasQuorum:
                Apply(request.Request);
                break;
            case StandbyStep.RecordFreeze freeze:
                Freeze ??= new(run.Kubernetes.NextUid(), run.Kubernetes.Now, freeze.Record.GetLabel(Labels.ClusterUid));
                break;
            case StandbyStep.MarkReplaced mark:
                var (neighbor, ordinal) = run.Neighbors.Select(other => (other, other.Names.ClaimOrdinal(mark.Claim)))
                    .Single(each => each.Item2 is not null);
                neighbor.Kubernetes.Claims[ordinal!.Value].ReplacedBy = ReplacementRecord.Parse($"{mark.Record}");
                break;
            case StandbyStep.ForgetFreeze forget when forget.Uid == Freeze?.Uid:
                Freeze = null;
                break;
            case StandbyStep.EndPromotionRequest:
                run.Cluster.SetAnnotation(Labels.Promote, null);
                break;
        }
    }

    /// <summary>Kubernetes replaces the agent's pod.</summary>
    public void Restart() => _hasWatched = false;

    /// <summary>Kubernetes deletes the Deployment of a deleted RaftCluster.</summary>
    public void DeleteWithOwner()
    {
        (Deployment, _hasWatched) = (null, false);
        Freeze = Freeze is null ? null : Freeze with { ClusterUid = "earlier" };
    }

    public void Tick()
    {
        Assert.True(_phase != Promoted || _wasForced || IsSourceFrozen, "both clusters accept writes after a planned promotion");
        if (Deployment is null || run.Raft.LeaderId is null || _phase == Frozen)
            return;
        if (!IsSourceRunning)
        {
            _phase = IsSourceEtcd && _phase == Confirmed && _hasWatched ? Promoted : _phase;
            return;
        }

        _currentAt = run.Kubernetes.Now;
        _hasWatched = IsSourceFrozen = _phase is Freezing or Drained or Confirmed || (_phase == Promoted && !_wasForced);
        _phase = _phase switch
        {
            Requested => IsStalled ? Following : Freezing,
            Freezing => Drained,
            Drained when !IsSourceEtcd => Confirmed,
            Confirmed when !IsSourceEtcd => Promoted,
            _ => _phase,
        };
    }

    private void Apply(PromotionRequest request)
    {
        Assert.True(_isRequested || request.Action == PromotionAction.Cancel, "the operator promotes without a request");
        if (request.Action == PromotionAction.Force && _phase == Frozen)
        {
            SetFrozen(false);
        }
        else if (request.Action == PromotionAction.Force)
        {
            Assert.False(View!.Status.SourceResponds, "a forced promotion is requested while the source is running");
            (_phase, _wasForced) = (Promoted, true);
        }
        else if (request.Action == PromotionAction.Cancel && request.Number == _attempt && _phase != Promoted)
        {
            _phase = Following;
        }
        else if (request.Action == PromotionAction.Confirm && request.Number == _attempt && _phase == Drained)
        {
            _phase = Confirmed;
        }
        else if (request.Action == PromotionAction.Begin && request.Number == _attempt + 1 && _phase == Following)
        {
            (_phase, _attempt) = (Requested, request.Number);
        }
    }
}
