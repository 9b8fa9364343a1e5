// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Globalization;
using Raft.Processes;

namespace Raft.Benchmarks.Servers;

/// <summary>The resources that a process has used, as reported by /proc.</summary>
/// <param name="Cpu">User and system CPU time since the process started.</param>
/// <param name="ResidentBytes">The resident memory.</param>
/// <param name="AnonymousBytes">
/// The resident memory excluding mapped files. etcd maps its database, and the kernel can reclaim these pages. The datastore uses the
/// kernel page cache, which is not attributed to any process.
/// </param>
internal readonly record struct Usage(TimeSpan Cpu, long ResidentBytes, long AnonymousBytes)
{
    private const string Anonymous = "RssAnon:";

    public static Usage Of(ChildProcess member)
    {
        using var process = Process.GetProcessById(member.Id);
        return new(process.TotalProcessorTime, process.WorkingSet64, AnonymousBytesOf(process.Id));
    }

    /// <summary>Parses a line such as "RssAnon:     1234 kB".</summary>
    private static long AnonymousBytesOf(int process) => 1024 * long.Parse(
        File.ReadLines($"/proc/{process}/status")
            .First(static line => line.StartsWith(Anonymous, StringComparison.Ordinal))[Anonymous.Length..^2].Trim(),
        CultureInfo.InvariantCulture);
}
