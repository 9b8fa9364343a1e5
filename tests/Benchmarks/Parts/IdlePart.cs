// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using Raft.Processes;

namespace Raft.Benchmarks.Parts;

/// <summary>Measures what a member costs while it has no requests, and how soon it takes clients after a restart.</summary>
internal sealed class IdlePart(BenchmarkPlan plan, CancellationToken stop)
{
    private const int FewKeys = 1_000, Restarts = 5;

    private const string FewKeysMemory = "1,000 keys: anonymous memory (MiB)", PortCpu = "restart: CPU time until the port is open (ms)";

    private readonly ServerFigures _figures = new();
    private readonly TimeSpan _rest = TimeSpan.FromSeconds(plan.Seconds ?? 30);

    private string ManyKeysMemory => $"{plan.Keys:N0} keys: resident memory (MiB)";

    public async Task<PartReport> RunAsync()
    {
        foreach (var kind in plan.Alternate(3))
        {
            await using var cluster = new MeasuredCluster(kind, plan.Data);
            await cluster.StartAsync();
            await RunRoundAsync(cluster, _figures.RecorderOf(kind.Name));
        }

        var text = _figures.FormatSpreads();
        var method = $"""
            The values have {KeySpace.ValueBytes} bytes. Each member lists all keys once, and the cluster then rests for
            {_rest.TotalSeconds} s. Memory is that of the member with the most. Resident memory includes the program's code, and the part of
            etcd's file that is mapped. A follower with {FewKeys:N0} keys is killed and restarted {Restarts} times, of which the median counts.
            """;
        return new(
            [
                TargetRow.AtMost(25, FewKeysMemory, _figures.Of(ServerKind.Raft, FewKeysMemory)),
                TargetRow.AtMost(50, PortCpu, _figures.Of(ServerKind.Raft, PortCpu)),
                TargetRow.AtMost(1, $"{ManyKeysMemory} / etcd", _figures.RatioTo(ServerKind.Etcd, ManyKeysMemory)),
            ],
            text, HasFailures: false)
        {
            Method = method,
            Headlines = [Headline.Of("anonymous memory of an idle member (MiB)", server => _figures.Of(server, FewKeysMemory))],
        };
    }

    private static async Task<bool> IsOpenAsync(LocalMember member)
    {
        using var client = new TcpClient(AddressFamily.InterNetwork);
        var connecting = client.ConnectAsync(IPAddress.Loopback, member.ClientPort);
        await connecting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return connecting.IsCompletedSuccessfully;
    }

    private async Task RunRoundAsync(MeasuredCluster cluster, Action<string, double> record)
    {
        await FillAsync(cluster, FewKeys);
        await Task.Delay(_rest / 2, stop);
        var getWork = MemberWork.Start(cluster);
        await Task.Delay(_rest / 2, stop);
        record($"{FewKeys:N0} keys: CPU (millicores)", 1000 * getWork().Cpu / (_rest / 2) / cluster.Members.Count);
        record(FewKeysMemory, cluster.AnonymousBytes / 1048576.0);

        var restarts = new List<(TimeSpan Cpu, TimeSpan Read)>();
        while (restarts.Count < Restarts)
            restarts.Add(await RestartAsync(cluster));
        record(PortCpu, restarts.Select(static one => one.Cpu).Order().ElementAt(Restarts / 2).TotalMilliseconds);
        record(
            "restart: time until a linearizable read (ms)",
            restarts.Select(static one => one.Read).Order().ElementAt(Restarts / 2).TotalMilliseconds);

        await FillAsync(cluster, plan.Keys);
        await Task.Delay(_rest, stop);
        record($"{plan.Keys:N0} keys: anonymous memory (MiB)", cluster.AnonymousBytes / 1048576.0);
        record(ManyKeysMemory, cluster.Members.Max(static member => Usage.Of(member.Process!).ResidentBytes) / 1048576.0);
    }

    private async Task FillAsync(MeasuredCluster cluster, int keys)
    {
        using (var writer = new StoreClient(await cluster.GetLeaderAsync(), stop))
            await writer.PutAsync(KeySpace.Prefix, keys, KeySpace.ValueBytes);
        foreach (var member in cluster.Members)
        {
            using var reader = new StoreClient(member, stop);
            StoreClient.Expect(keys, (await reader.ListAsync(KeySpace.Prefix)).Count);
        }
    }

    private async Task<(TimeSpan Cpu, TimeSpan Read)> RestartAsync(MeasuredCluster cluster)
    {
        var leader = await cluster.GetLeaderAsync();
        var member = cluster.Members.First(one => one != leader);
        await member.Process!.KillAsync();
        var elapsed = Stopwatch.StartNew();
        cluster.Restart(member);
        while (member.IsRunning && !await IsOpenAsync(member))
            await Task.Delay(1, stop);
        var cpu = Usage.Of(member.Process!).Cpu;
        await MeasuredCluster.WaitUntilReadableAsync(member);
        return (cpu, elapsed.Elapsed);
    }
}
