// SPDX-License-Identifier: Apache-2.0

namespace Raft.Simulation;

/// <summary>The sentence at the top of a timeline. The printed trace has all settings.</summary>
internal static class RunDescription
{
    public static string Of(RunSettings settings, bool hasSickMembers, string? brokenRule)
    {
        string[] faults = [.. from fault in ListFaults(settings, hasSickMembers) where fault.IsPossible select fault.Name];
        var cluster = $"{Count(settings.Voters, "voter")} and {Count(settings.Clients, "client")}";
        var possible = faults switch
        {
            [] => "",
            [var one] => $", and can have {one}",
            [.. var others, var last] => $", and can have {string.Join(", ", others)} and {last}",
        };
        var broken = brokenRule is null ? "" : $" One rule is broken: {brokenRule}.";
        return $"The run begins with {cluster}{possible}.{broken}";
    }

    private static string Count(int count, string noun) => count == 1 ? $"one {noun}" : $"{count} {noun}s";

    private static (bool IsPossible, string Name)[] ListFaults(RunSettings settings, bool hasSickMembers) =>
    [
        (hasSickMembers, "sick members"),
        (settings.LossChance > 0, "lost messages"),
        (settings.PartitionChance > 0, "partitions"),
        (settings.CrashChance > 0, "power failures"),
        (settings.PauseChance > 0 || settings.SuspendedLeaderChance > 0, "suspended members"),
        (settings.DiskFaultChance > 0, "disk faults"),
        (settings.ClockJumpChance > 0, "clock jumps"),
    ];
}
