// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Operator.Planning.Tests.Simulated;
using Raft.Server;

namespace Raft.Operator.Planning.Tests.Emergencies;

/// <summary>The order in which the faults of one emergency happen.</summary>
internal enum FaultStage
{
    Corruption,
    Lag,
    Failure,
}

/// <summary>A state into which a member can get.</summary>
/// <param name="Kind">The simulation treats the faults of one kind alike.</param>
internal sealed record MemberFault(string Name, string Kind, Action<OperatorSimulation, Pod> Inject)
{
    public const string Corrupt = "Corrupt";

    /// <summary>All ailments and exit codes of the server, its alarm, and the failures of Kubernetes.</summary>
    public static IReadOnlyList<MemberFault> All { get; } =
    [
        .. Enum.GetValues<Ailment>().Select(Of),
        .. typeof(ExitCodes).GetFields().Select(code => Exit(code.Name, (int)code.GetValue(null)!)),
        new(Corrupt, Corrupt, static (_, pod) => pod.Claim!.Disk.Variant = 1 + pod.Ordinal),
        new("VolumeFull", "VolumeFull", static (_, pod) =>
            (pod.Claim!.Disk.IsFull, pod.Claim.Disk.ExitCode) = (true, ExitCodes.CannotStart)),
        new("VolumeLost", "VolumeLost", static (run, pod) =>
        {
            pod.Claim!.Terminating = true;
            run.Kubernetes.Delete(pod);
        }),
        new("Unschedulable", "Unschedulable", static (run, pod) =>
        {
            pod.Claim!.Disk.IsUnschedulable = true;
            run.Kubernetes.Delete(pod);
        }),
        new("NodeDown", "NodeDown", static (run, pod) =>
        {
            (pod.NodeLost, pod.NodeDownSince) = (true, run.Kubernetes.Now);
            run.Kubernetes.Delete(pod);
        }),
    ];

    public FaultStage Stage => Name switch
    {
        Corrupt => FaultStage.Corruption,
        nameof(Ailment.CatchingUp) or nameof(Ailment.TooSlow) => FaultStage.Lag,
        _ => FaultStage.Failure,
    };

    public static MemberFault Named(string name) => All.Single(fault => fault.Name == name);

    /// <summary>Repairs a member's node, volume or settings. Returns false if none of them is at fault.</summary>
    public static bool Repair(OperatorSimulation run, int ordinal)
    {
        if (run.Kubernetes.Pods.GetValueOrDefault(ordinal) is { NodeLost: true } pod)
        {
            (pod.NodeLost, pod.NodeDownSince) = (false, null);
            return true;
        }

        if (run.Kubernetes.Claims.GetValueOrDefault(ordinal)?.Disk is not { } disk || IsDamaged(disk)
            || disk is { ExitCode: 0, IsUnschedulable: false, Ailment: Ailment.None })
            return false;
        (disk.ExitCode, disk.IsFull, disk.IsUnschedulable, disk.Ailment) = (0, false, false, Ailment.None);
        return true;
    }

    public static bool IsDamaged(Disk disk) => disk is { ExitCode: ExitCodes.DataDamaged } or { Ailment: Ailment.DamagedStore };

    public override string ToString() => Name;

    private static MemberFault Of(Ailment ailment) => new(
        ailment == Ailment.None ? "Healthy" : $"{ailment}",
        ailment switch
        {
            Ailment.CannotReplicate => $"{Ailment.SlowDisk}",
            Ailment.MissingEntries => $"{Ailment.StalledDisk}",
            Ailment.LeaderUnreachable => $"{Ailment.StalledStore}",
            _ => $"{ailment}",
        },
        (_, pod) =>
        {
            var disk = pod.Claim!.Disk;
            (disk.Ailment, disk.Applied) = (ailment, ailment is Ailment.CatchingUp or Ailment.TooSlow ? 0 : disk.Applied);
        });

    private static MemberFault Exit(string name, int code) =>
        new(name, code == ExitCodes.DataTooNew ? nameof(ExitCodes.CannotStart) : name, (_, pod) => pod.Claim!.Disk.ExitCode = code);
}
