// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Servers;

/// <summary>The CPU time and the disk reads of all members during an operation.</summary>
internal readonly record struct MemberWork(TimeSpan Cpu, long ReadBytes)
{
    public long ReadMB => ReadBytes / 1_000_000;

    /// <summary>Returns a function that gives the work since this call. It omits the members that have stopped meanwhile.</summary>
    public static Func<MemberWork> Start(MeasuredCluster cluster)
    {
        var before = ReadUsages().ToDictionary();
        return () => ReadUsages().Aggregate(default(MemberWork), (sum, now) => new(
            sum.Cpu + now.Usage.Cpu - before.GetValueOrDefault(now.Process).Cpu,
            sum.ReadBytes + now.Usage.ReadBytes - before.GetValueOrDefault(now.Process).ReadBytes));

        IEnumerable<(int Process, Usage Usage)> ReadUsages() => cluster.Members.Where(static member => member.IsRunning)
            .Select(static member => (member.Process!.Id, Usage.Of(member.Process)));
    }

    /// <summary>Records both figures as rows below that of an operation.</summary>
    public void Record(string title, Action<string, double> record)
    {
        record($"{title}: CPU (s)", Cpu.TotalSeconds);
        record($"{title}: read from disk (MB)", ReadMB);
    }
}
