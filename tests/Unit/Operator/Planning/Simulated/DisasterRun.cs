// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Tests.Simulated;

/// <summary>
/// Destroys and repairs any number of volumes while a careless user approves current and earlier proposals, and while the operator crashes
/// and reads stale caches. Afterwards, the cluster must recover with the actions that the runbook describes.
/// </summary>
internal sealed class DisasterRun(OperatorSimulation simulation)
{
    private const int StepsWithFaults = 200;

    private readonly Random _random = simulation.Random;
    private readonly List<string> _proposals = ["true"];

    public void Run()
    {
        simulation.ChangeSpec(spec =>
            spec.Recovery = new() { ProposeAfterSeconds = 10, LostPodSeconds = 10, KeepLostVolumes = _random.Next(2) == 0 });
        simulation.Settle();
        simulation.LostResponses = _random.Next(3) == 0 ? 5 : 0;
        simulation.HasOutdatedCaches = _random.Next(2) == 0;
        RaftClusterStatus? earlier = null;
        for (var step = 0; step < StepsWithFaults; step++)
        {
            BackUp();
            if (step == 0 || _random.Next(15) == 0)
                InjectFault();
            var plan = simulation.Plan(_random.Next(10) == 0 ? earlier : null);
            if (_random.Next(20) == 0)
                earlier = OperatorSimulation.Copy(simulation.Cluster.Status);
            if (_random.Next(6) == 0)
                Approve();
            for (var attempts = _random.Next(10) == 0 ? 2 : 1; attempts > 0; attempts--)
            {
                simulation.Execute(plan.Step, isInterrupted: _random.Next(8) == 0);
                simulation.Tick();
            }
        }

        (simulation.LostResponses, simulation.HasOutdatedCaches) = (0, false);
        simulation.RunUntil(Repair);
        simulation.Settle();
    }

    private void InjectFault()
    {
        var pods = simulation.Kubernetes.Pods.Values.Where(_ => _random.Next(2) == 0).ToList();
        switch (_random.Next(4))
        {
            case 0:
                pods.ForEach(pod => pod.StartsInTicks = _random.Next(40));
                break;
            case 1:
                RepairDisks();
                break;
            // Until a restore is recorded, the first member's volume is the only evidence that the new cluster exists.
            case 2 or 3 when !RestoreSource.IsRequired(simulation.Cluster):
                simulation.Inject((VolumeFault)_random.Next(4), [.. pods.Select(pod => pod.Ordinal)]);
                break;
        }
    }

    private void Approve()
    {
        if (simulation.Cluster.Status.Recovery?.Proposal is { } proposal)
            _proposals.Add(proposal);
        simulation.Approve(_random.Next(3) == 0 ? _proposals[_random.Next(_proposals.Count)] : _proposals[^1]);
    }

    private void BackUp()
    {
        var id = simulation.Raft.Id.ToString()!;
        if (!simulation.Agent.Backups.Exists(backup => backup.Metadata.Name == id))
            simulation.Agent.AddBackup(id, id, simulation.Raft.Acknowledged);
    }

    private void RepairDisks()
    {
        foreach (var claim in simulation.Kubernetes.Claims.Values)
            (claim.Disk.ExitCode, claim.Disk.NodeDeleted) = (0, false);
    }

    /// <summary>Returns true once the cluster has settled.</summary>
    private bool Repair()
    {
        BackUp();
        RepairDisks();

        // If the quorum was lost before the status recorded a removal, the operator waits for that member until a user deletes its PVC.
        if (simulation is { Raft.HasQuorum: false, Cluster.Status: { Recovery.State: RecoveryStates.None or RecoveryStates.Done } or { Recovery: null } })
        {
            var removed = simulation.Cluster.Status.Members!.Where(member =>
                simulation.Raft.Members.All(other => other.Ordinal != member.Ordinal)
                && simulation.Kubernetes.Claims.GetValueOrDefault(member.Ordinal)?.Disk.Member is { } id && id.ToString() == member.Id);
            simulation.Inject(VolumeFault.ClaimDeleted, [.. removed.Select(member => member.Ordinal)]);
        }

        if (simulation.Cluster.Status.Recovery is { State: RecoveryStates.Proposed, Proposal: { } proposal })
            simulation.Approve(proposal);
        return simulation.Plan().Step is Step.Nothing;
    }
}
