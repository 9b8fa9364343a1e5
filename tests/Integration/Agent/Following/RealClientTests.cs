// SPDX-License-Identifier: Apache-2.0

using System.Net.Http.Json;
using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using Raft.Processes;
using static Raft.Agent.Tests.Following.StandbyPair;

namespace Raft.Agent.Tests.Following;

/// <summary>Moves programs from etcd to a standby behind HAProxy, with the configuration in the guide.</summary>
[SupportedOSPlatform("linux")]
[Trait("Needs", "extras")]
public sealed class RealClientTests(ITestOutputHelper output)
{
    private const string Maps = "/api/v1/namespaces/default/configmaps";

    private static string Tools => Path.GetDirectoryName(ServerProgram.Etcd.Path)!;

    [Fact]
    public async Task An_API_server_Patroni_a_watcher_and_locks_pass_a_planned_promotion_and_the_data_returns_to_etcd()
    {
        await using var pair = new StandbyPair(isEtcd: true, standbySize: 3, sourceSize: 3);
        await pair.StartSourceAsync();
        var port = FreePort.Take();
        var (address, folder) = ($"http://127.0.0.1:{port}", pair.Source.Folder);
        await using var proxy = await StartProxyAsync(pair, port);
        var home = Directory.CreateTempSubdirectory("raft-patroni-");
        await using var patroni = Patroni.Start(home, "http", [port], authority: null, logsIn: false);
        try
        {
            using var ended = new CancellationTokenSource();
            await Patroni.WaitForRenewalAsync(patroni);
            await using var api = new KubeApiServer(await KubeApiServer.FindAsync(Repository.Root), [address], ended.Token);
            await api.StartAsync();
            var primary = await RunAsync(address, "get", "/service/db/leader", "-w", "fields");

            var since = (await ListAsync(pair.SourceCalls)).Header.Revision;
            await using var watcher = Etcdctl(address, "watch", "--prefix", "/registry/configmaps/default/n", $"--rev={since}");
            await using var holder = Etcdctl(address, "lock", "held");
            await Until.TrueAsync("the lock is held", () => holder.Output.Contains("held/", StringComparison.Ordinal));
            await using var waiter = Etcdctl(address, "lock", "held");
            var (seen, created) = (new List<string>(), 0);
            Task[] clients =
            [
                WatchAsync(api, since, seen, ended.Token), CreateAsync(api, () => created++, ended.Token),
                .. Enumerable.Range(0, 3).Select(_ => ContendAsync(address, folder, ended.Token)),
            ];

            await pair.FollowAsync();
            await pair.PromoteAsync("--stop-command", pair.StopCommand);
            var (goal, turns) = (created + 50, File.ReadAllLines($"{folder}/turns").Length + 10);
            await Until.TrueAsync("clients continue", () => created > goal && File.ReadAllLines($"{folder}/turns").Length > turns);
            await Patroni.WaitForRenewalAsync(patroni);
            Assert.DoesNotContain("held/", waiter.Output, StringComparison.Ordinal);
            Assert.False(holder.HasExited, holder.Output);
            await holder.TerminateAsync();
            await Until.TrueAsync("the waiter has the lock", () => waiter.Output.Contains("held/", StringComparison.Ordinal));
            await waiter.TerminateAsync();

            string[] names = [.. Enumerable.Range(0, created).Select(static number => $"n{number}")];
            await Until.TrueAsync("both watchers have all events", () => seen.Count >= names.Length && Watched().Length >= names.Length);
            Assert.DoesNotContain(clients, static client => client.IsCompleted);
            await ended.CancelAsync();
            await Record.ExceptionAsync(() => Task.WhenAll(clients));
            Assert.Equal(names, seen.Take(names.Length));
            Assert.Equal(names, Watched().Take(names.Length));
            Assert.DoesNotContain("two holders", File.ReadAllLines($"{folder}/turns"));
            Assert.Equal(Pair(primary), Pair(await RunAsync(address, "get", "/service/db/leader", "-w", "fields")));
            Assert.DoesNotContain("demot", patroni.Output, StringComparison.OrdinalIgnoreCase);
            Assert.True(api.IsRunning);

            string[] Watched() => [.. watcher.Output.Split('\n')
                .Where(static line => line.StartsWith("/registry/", StringComparison.Ordinal)).Select(static line => line.Split('/')[^1])];
            static string Pair(string fields) => fields[fields.IndexOf("\"Key\"", StringComparison.Ordinal)..];
        }
        catch (Exception error)
        {
            // Patroni cannot stop without its store, and that failure would hide this one.
            output.WriteLine($"{error}\n{patroni.RecentOutput}\n{proxy.RecentOutput}");
            throw;
        }
        finally
        {
            await patroni.TerminateAsync();
            home.Delete(recursive: true);
        }

        await AssertWayBackAsync(pair);
    }

    private static ChildProcess Etcdctl(string address, params string[] arguments) =>
        ChildProcess.Start($"{Tools}/etcdctl", [$"--endpoints={address}", .. arguments]);

    private static async Task<string> RunAsync(string address, params string[] arguments)
    {
        await using var process = Etcdctl(address, arguments);
        Assert.True(await process.WaitForExitAsync() == 0, process.Output);
        return process.Output;
    }

    private static async Task<ChildProcess> StartProxyAsync(StandbyPair pair, int port)
    {
        var text = (await File.ReadAllTextAsync(Repository.Find("docs/how-to/migrate-from-etcd.md")))
            .Split("```haproxy\n")[1].Split("```")[0].Replace("0.0.0.0:2379", $"127.0.0.1:{port}", StringComparison.Ordinal);
        foreach (var (prefix, cluster) in new[] { ("etcd", pair.Source), ("raft", pair.Standby.Cluster) })
        {
            text = cluster.Members.Aggregate(text, (current, member) => current.Replace(
                $"{prefix}-{member.Name}.example.com:2379 check port 2381",
                $"127.0.0.1:{member.ClientPort} check port {new Uri(member.MetricsUrl).Port}", StringComparison.Ordinal));
        }

        Assert.DoesNotContain("example.com", text, StringComparison.Ordinal);
        await File.WriteAllTextAsync($"{pair.Source.Folder}/haproxy.cfg", text);
        return ChildProcess.Start("/usr/sbin/haproxy", ["-db", "-f", $"{pair.Source.Folder}/haproxy.cfg"]);
    }

    /// <summary>Creates objects in order, and repeats each request until its outcome is known.</summary>
    private static async Task CreateAsync(KubeApiServer api, Func<int> onCreated, CancellationToken ended)
    {
        for (var number = 0; ; await Task.Delay(50, ended))
        {
            using var response = await api.Http.PostAsJsonAsync(Maps, new { metadata = new { name = $"n{number}" } }, ended);
            if (response.IsSuccessStatusCode || response.StatusCode == System.Net.HttpStatusCode.Conflict)
                number = onCreated() + 1;
        }
    }

    /// <summary>Ends if the API server closes the watch, as it does when it has to list everything again.</summary>
    private static async Task WatchAsync(KubeApiServer api, long since, List<string> seen, CancellationToken ended)
    {
        using var events = new StreamReader(await api.Http.GetStreamAsync($"{Maps}?watch=true&resourceVersion={since}", ended));
        while (await events.ReadLineAsync(ended) is { } line)
            seen.Add((string)JsonNode.Parse(line)!["object"]!["metadata"]!["name"]!);
    }

    private static async Task ContendAsync(string address, string folder, CancellationToken ended)
    {
        var turn = $"cd {folder}; if mkdir inside; then sleep 0.2; rmdir inside; echo turn; else echo two holders; fi >> turns";
        while (true)
        {
            await using var process = Etcdctl(address, "lock", "--ttl=10", "contended", "--", "sh", "-c", turn);
            await process.WaitForExitAsync();
            await Task.Delay(100, ended);
        }
    }

    /// <summary>Runs the steps of <c>migrate-to-etcd.md</c> on the promoted cluster.</summary>
    private static async Task AssertWayBackAsync(StandbyPair pair)
    {
        await using var etcd = new LocalCluster(StandbyPair.Etcd, size: 1);
        var (member, file, before) = (etcd.Members[0], $"{etcd.Folder}/snapshot.db", await ListAsync(pair.StandbyCalls));
        await RunAsync(pair.StandbyCalls.CurrentMember.Url.AbsoluteUri, "snapshot", "save", file);
        await using var restore = ChildProcess.Start($"{Tools}/etcdutl",
        [
            "snapshot", "restore", file, $"--name={member.Name}", $"--data-dir={member.DataDirectory}",
            $"--initial-cluster={member.Name}={member.PeerUrl}", $"--initial-advertise-peer-urls={member.PeerUrl}",
        ]);
        Assert.True(await restore.WaitForExitAsync() == 0, restore.Output);
        etcd.StartAll();
        await AwaitWriteAsync(pair.Connect(etcd));
        Assert.Equal(before.Kvs, (await ListAsync(pair.Connect(etcd), before.Header.Revision)).Kvs);
    }
}
