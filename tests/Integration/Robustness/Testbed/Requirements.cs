// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;

namespace Raft.Robustness.Tests.Testbed;

/// <summary>Checks whether this machine can run the robustness tests.</summary>
internal static class Requirements
{
    /// <summary>Returns the first requirement that this machine does not meet, or null.</summary>
    public static async Task<string?> FindProblemAsync()
    {
        if (!OperatingSystem.IsLinux())
            return "network namespaces require Linux";
        if (System.Environment.UserName != "root")
            return "network namespaces and mounts require root";
        foreach (var command in new[] { "ip -V", "iptables -V", "tc -V", "gcc --version" })
        {
            if ((await Shell.TryAsync(command)).ExitCode != 0)
                return $"'{command}' fails; install iproute2, iptables and gcc with libc6-dev";
        }

        // Several tests of one process can probe at the same time.
        var probe = $"rbt-probe-{Guid.NewGuid():N}";
        var (exitCode, output) = await Shell.TryAsync($"ip netns add {probe}");
        await Shell.TryAsync($"ip netns del {probe}");
        return exitCode == 0 ? null : $"cannot create a network namespace: {output.Trim()}";
    }
}
