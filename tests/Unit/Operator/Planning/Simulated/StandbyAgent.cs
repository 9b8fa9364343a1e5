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

    public AgentDeploymentView? Deployment { get; private set; }

    public bool IsSourceRunning { get; set; } = true;

    public bool IsSourceFrozen { get; private set; }

    public bool IsInterrupted => View?.Status is { Phase: not Promoted, SourceResponds: false };

    /// <summary>Whether the next second changes the phase or releases the source.</summary>
    public bool IsBusy => View?.Status is { SourceResponds: true } status && (status.IsPromoting() || IsSourceFrozen);

    public StandbyView? View => _phase is null ? null : new(new()
    {
        Phase = _phase,
        Attempt = _attempt,
        Revision = 7,
        Compared = true,
        SourceResponds = _phase != Promoted && IsSourceRunning && Deployment is not null,
        SourceMayBeFrozen = IsSourceFrozen,
    })
    { HasAgent = Deployment is not null };

    public void Import()
    {
        Assert.True(_phase is null, "a cluster imports for a second time");
        _phase = Following;
    }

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
                Assert.True(_phase != Promoted, "an agent is started for a promoted cluster");
                Deployment = AgentDeploymentView.From(apply.Deployment, []) with { Uid = Deployment?.Uid ?? run.Kubernetes.NextUid() };
                break;
            case StandbyStep.DeleteFollowAgent delete when delete.Uid == Deployment?.Uid:
                Assert.True(_phase == Promoted || !IsSourceFrozen, "the agent is deleted before it has released the source");
                Deployment = null;
                break;
            case StandbyStep.RequestPromotion request when run.Raft.HasQuorum:
                Apply(request.Request);
                break;
            case StandbyStep.EndPromotionRequest:
                run.Cluster.SetAnnotation(Labels.Promote, null);
                break;
        }
    }

    public void Tick()
    {
        if (Deployment is null || !IsSourceRunning || run.Raft.LeaderId is null)
            return;
        IsSourceFrozen = _phase is Freezing or Drained or Confirmed or Promoted;
        _phase = _phase switch { Requested => Freezing, Freezing => Drained, Drained => Confirmed, Confirmed => Promoted, _ => _phase };
    }

    private void Apply(PromotionRequest request)
    {
        Assert.True(_isRequested || request.Action == PromotionAction.Cancel, "the operator promotes without a request");
        if (request.Action == PromotionAction.Force)
        {
            Assert.False(View!.Status.SourceResponds, "a forced promotion is requested while the source is running");
            _phase = Promoted;
        }
        else if (request.Action == PromotionAction.Cancel && request.Number == _attempt && _phase != Promoted)
        {
            _phase = Following;
        }
        else if (request.Action == PromotionAction.Begin && request.Number == _attempt + 1 && _phase == Following)
        {
            (_phase, _attempt) = (Requested, request.Number);
        }
    }
}
