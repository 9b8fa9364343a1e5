// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Tests.Simulated;

/// <summary>The ways in which a member can lose its data.</summary>
public enum VolumeFault
{
    ClaimDeleted,
    ClaimDeletedOnLostNode,
    NodeDeleted,
    DataDamaged,
}

internal static class VolumeFaults
{
    public static void Inject(this OperatorSimulation simulation, VolumeFault fault, params int[] ordinals)
    {
        foreach (var pod in simulation.Kubernetes.Pods.Values.Where(pod => pod.Scheduled && ordinals.Contains(pod.Ordinal)).ToList())
        {
            simulation.Log($"fault: {fault} of pod {pod.Ordinal}");
            var claim = pod.Claim!;
            claim.Terminating |= fault is VolumeFault.ClaimDeleted or VolumeFault.ClaimDeletedOnLostNode;
            claim.Disk.NodeDeleted |= fault == VolumeFault.NodeDeleted;
            pod.NodeLost |= fault == VolumeFault.ClaimDeletedOnLostNode;
            if (fault == VolumeFault.DataDamaged)
                claim.Disk.ExitCode = 74;
            else
                simulation.Kubernetes.Delete(pod, force: fault == VolumeFault.NodeDeleted);
        }

        simulation.Tick();
    }

    /// <summary>Binds a new PVC to an earlier disk and restarts the pod, as an administrator might.</summary>
    public static Claim Rebind(this OperatorSimulation simulation, int ordinal, Disk disk)
    {
        simulation.Kubernetes.Pods.Remove(ordinal);
        return simulation.Kubernetes.Claims[ordinal] =
            new Claim(ordinal, simulation.Kubernetes.NextUid(), simulation.Desired.StorageSize) { Disk = disk };
    }
}
