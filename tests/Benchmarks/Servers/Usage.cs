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
/// <param name="ReadBytes">The bytes that the page cache could not provide, since the process started.</param>
internal readonly record struct Usage(TimeSpan Cpu, long ResidentBytes, long AnonymousBytes, long ReadBytes)
{
    public static Usage Of(ChildProcess member)
    {
        using var process = Process.GetProcessById(member.Id);
        return new(
            process.TotalProcessorTime, process.WorkingSet64, 1024 * Read(member, "status", "RssAnon"), Read(member, "io", "read_bytes"));
    }

    /// <summary>Returns the number from a line such as "RssAnon:     1234 kB", in one of the files of a process.</summary>
    public static long Read(ChildProcess member, string file, string name) => long.Parse(
        File.ReadLines($"/proc/{member.Id}/{file}")
            .Select(static line => line.Split([':', ' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
            .First(words => words[0] == name)[1],
        CultureInfo.InvariantCulture);
}
