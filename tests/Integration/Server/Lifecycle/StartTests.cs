// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Raft.Protocol.Etcd;
using Raft.Transport;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>Verifies that a server that fails to start reports the reason and leaves its data unchanged.</summary>
public sealed class StartTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-server-tests-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("--no-such-flag=1", "--no-such-flag")]
    [InlineData("--election-timeout=100", "must be at least five times --heartbeat-interval")]
    [InlineData("--heartbeat-interval=soon", "invalid duration 'soon'")]
    [InlineData("--corrupt-check-time=often", "invalid duration 'often'")]
    [InlineData("--listen-client-urls=127.0.0.1:2379", "expected http://host:port")]
    [InlineData("--cert-file=/nowhere.crt", "--cert-file and --key-file must be specified together")]
    [InlineData("--peer-cert-allowed-cn=a", "--peer-cert-allowed-cn requires --peer-trusted-ca-file")]
    [InlineData("--peer-cert-allowed-hostname=a.test", "--peer-cert-allowed-hostname requires https in --listen-peer-urls")]
    [InlineData("--client-cert-allowed-hostname=a.test", "--client-cert-allowed-hostname requires --trusted-ca-file")]
    [InlineData("--peer-cert-allowed-hostname=a.test,*.b.test", "invalid name '*.b.test'")]
    [InlineData("--peer-cert-allowed-cn=,", "invalid list ','")]
    [InlineData("--initial-cluster=other=http://localhost:2380", "--initial-cluster must contain default")]
    [InlineData("--initial-cluster-state=maybe", "expected new or existing or await")]
    [InlineData("--config-file=/nowhere.yaml", "cannot read '/nowhere.yaml'")]
    public async Task Reports_an_invalid_setting(string flag, string expected)
    {
        var (exitCode, output) = await ServerCommand.RunAsync(flag, $"--data-dir={_folder.FullName}/data");

        Assert.Equal(ServerCommand.InvalidSettings, exitCode);
        Assert.Contains(expected, output, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(_folder.FullName, "data")));
    }

    [Fact]
    public async Task Reports_all_invalid_settings_together()
    {
        var (exitCode, output) = await ServerCommand.RunAsync("--snapshot-count=-1", "--log-level=loud");

        Assert.Equal(ServerCommand.InvalidSettings, exitCode);
        Assert.Contains("--snapshot-count", output, StringComparison.Ordinal);
        Assert.Contains("--log-level", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rejects_combining_allowed_common_names_with_allowed_host_names()
    {
        var (exitCode, output) = await ServerCommand.RunAsync("--peer-cert-allowed-cn=a", "--peer-cert-allowed-hostname=a.test");

        Assert.Equal(ServerCommand.InvalidSettings, exitCode);
        Assert.Contains("--peer-cert-allowed-cn and --peer-cert-allowed-hostname cannot be combined", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rejects_a_peer_URL_without_TLS_if_allowed_common_names_are_set()
    {
        var (exitCode, output) = await ServerCommand.RunAsync(
            "--listen-peer-urls=https://127.0.0.1:1,http://127.0.0.1:2", "--peer-client-cert-auth", "--peer-cert-allowed-cn=a");

        Assert.Equal(ServerCommand.InvalidSettings, exitCode);
        Assert.Contains("--peer-cert-allowed-cn requires https in --listen-peer-urls", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reports_other_problems_together_with_unknown_flags()
    {
        var (exitCode, output) = await ServerCommand.RunAsync("--no-such-flag=1", "--heartbeat-interval=soon", "--config-file");

        Assert.Equal(ServerCommand.InvalidSettings, exitCode);
        Assert.Contains("--no-such-flag", output, StringComparison.Ordinal);
        Assert.Contains("invalid duration 'soon'", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Startup_errors_use_the_configured_log_format()
    {
        var file = Path.Combine(_folder.FullName, "file");
        await File.WriteAllTextAsync(file, "", TestContext.Current.CancellationToken);

        var (exitCode, output) = await ServerCommand.RunAsync($"--data-dir={file}", "--log-format=json");

        Assert.Equal(ServerCommand.Failed, exitCode);
        Assert.All(
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries),
            line => Assert.StartsWith("{\"Timestamp\":\"", line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Rejects_a_directory_with_the_remains_of_a_member_and_leaves_it_unchanged()
    {
        var file = Path.Combine(_folder.FullName, "peers");
        await File.WriteAllTextAsync(file, "content", TestContext.Current.CancellationToken);

        var (exitCode, output) = await StartAsync(_folder.FullName);

        Assert.Equal(ServerCommand.Failed, exitCode);
        Assert.Contains("has no identity file", output, StringComparison.Ordinal);
        Assert.Equal("content", await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken));
        Assert.Equal([file], Directory.GetFileSystemEntries(_folder.FullName));
    }

    [Fact]
    public async Task Rejects_a_data_directory_that_is_a_file()
    {
        var file = Path.Combine(_folder.FullName, "data");
        await File.WriteAllTextAsync(file, "", TestContext.Current.CancellationToken);

        var (exitCode, output) = await StartAsync(file);

        Assert.Equal(ServerCommand.Failed, exitCode);
        Assert.Contains("Cannot open the data directory", output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Fails_to_start_with_a_damaged_log_and_leaves_it_unchanged()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var member = cluster.Members[0];
        for (var i = 0; i < 20; i++)
        {
            await Etcdctl.RunAsync(cluster.Endpoints, "put", $"key{i}", new string('x', 1000));
        }

        await member.Process!.KillAsync();
        var segment = Directory.GetFiles(Path.Combine(member.DataDirectory, "log")).Order(StringComparer.Ordinal).First();
        var bytes = await File.ReadAllBytesAsync(segment, TestContext.Current.CancellationToken);
        bytes[6000] ^= 1;
        await File.WriteAllBytesAsync(segment, bytes, TestContext.Current.CancellationToken);
        var before = HashFiles(member.DataDirectory);

        var (exitCode, output) = await StartAsync(member.DataDirectory);

        Assert.Equal(ServerCommand.DataDamaged, exitCode);
        Assert.Contains(Path.GetFileName(segment), output, StringComparison.Ordinal);
        Assert.Equal(before, HashFiles(member.DataDirectory));
    }

    [Fact]
    public async Task Two_processes_cannot_share_a_data_directory()
    {
        await using var cluster = await LocalCluster.StartAsync(1);

        var (exitCode, output) = await StartAsync(cluster.Members[0].DataDirectory);

        Assert.Equal(ServerCommand.Failed, exitCode);
        Assert.Contains("in use by another process", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Does_not_join_a_cluster_to_which_it_was_not_added()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var unknown = cluster.AddMember("unknown");

        cluster.Start(unknown, "existing");

        Assert.Equal(ServerCommand.Failed, await unknown.Process!.WaitForExitAsync());
        Assert.Contains("Add it first", unknown.Process.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Needs", "programs")]
    public async Task An_initial_member_cannot_restart_without_its_data(bool othersRestart)
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var lost = cluster.Members[2];
        var others = cluster.Members[..2];
        await WaitUntilPublishedAsync(cluster, lost);
        foreach (var member in othersRestart ? cluster.Members : [lost])
        {
            await member.Process!.KillAsync();
        }

        Directory.Delete(lost.DataDirectory, recursive: true);
        if (othersRestart)
        {
            others.ForEach(member => cluster.Start(member));
            foreach (var member in others)
            {
                await cluster.WaitUntilReadyAsync(member);
            }
        }

        cluster.Start(lost);

        Assert.Equal(ServerCommand.Failed, await lost.Process!.WaitForExitAsync());
        Assert.Contains("Member c (", lost.Process.Output, StringComparison.Ordinal);
        Assert.Contains("was started before", lost.Process.Output, StringComparison.Ordinal);
        Assert.Contains(
            others, member => lost.Process.Output.Contains($"member {member.Name} at {member.PeerUrl}", StringComparison.Ordinal));
        Assert.Contains("etcdctl member remove", lost.Process.Output, StringComparison.Ordinal);
        Assert.Equal(["lock"], Directory.GetFileSystemEntries(lost.DataDirectory).Select(Path.GetFileName));
        await Etcdctl.RunAsync(string.Join(',', others.Select(member => member.ClientUrl)), "put", "key", "value");
    }

    /// <summary>
    /// While its peers are down or suspended, the member cannot detect that it has already been bootstrapped. A suspended process accepts
    /// connections, but does not respond.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Needs", "programs")]
    public async Task A_member_that_lost_its_data_exits_once_its_peers_become_reachable(bool othersAreSuspended)
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var lost = cluster.Members[2];
        var others = cluster.Members[..2];
        await Etcdctl.RunAsync(cluster.Endpoints, "put", "key", "value");
        await lost.Process!.KillAsync();
        Directory.Delete(lost.DataDirectory, recursive: true);
        await Task.WhenAll(others.Select(member => othersAreSuspended ? member.Process!.SuspendAsync() : member.Process!.KillAsync()));

        cluster.Start(lost, "new");
        await LocalCluster.WaitUntilAsync(
            "it has started", lost, () => Task.FromResult(lost.Process!.Output.Contains("Running as", StringComparison.Ordinal)));
        foreach (var member in others)
        {
            if (othersAreSuspended)
            {
                await member.Process!.ResumeAsync();
            }
            else
            {
                cluster.Start(member, "new");
            }
        }

        Assert.Equal(ServerCommand.Failed, await lost.Process!.WaitForExitAsync());
        Assert.Contains("Member c (", lost.Process.Output, StringComparison.Ordinal);
        Assert.Contains("was started before", lost.Process.Output, StringComparison.Ordinal);
        Assert.Contains("etcdctl member remove", lost.Process.Output, StringComparison.Ordinal);
        await cluster.WaitUntilReadyAsync(others[0]);
        Assert.Contains("value", await Etcdctl.RunAsync(others[0].ClientUrl, "get", "key"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_cluster_can_be_created_while_one_member_does_not_respond()
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft, 3);
        var silent = cluster.Members[2];
        using (var listener = new TcpListener(IPAddress.Loopback, new Uri(silent.PeerUrl).Port))
        {
            listener.Start();
            cluster.Members[..2].ForEach(member => cluster.Start(member, "new"));
            await cluster.WaitUntilReadyAsync(cluster.Members[0]);
        }

        cluster.Start(silent, "new");
        await cluster.WaitUntilReadyAsync(silent);
    }

    [Fact]
    public async Task An_initial_member_cannot_restart_without_its_data_even_before_the_first_election()
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft, 5);
        var (lost, other) = (cluster.Members[0], cluster.Members[1]);
        cluster.Start(lost);
        cluster.Start(other);
        var options = new PeerOptions { ClusterId = 0, Self = default };
        await LocalCluster.WaitUntilAsync(
            "the member has connected to its peer", other,
            async () => (await MemberDiscovery.QueryAllAsync([other.PeerUrl], options, TestContext.Current.CancellationToken))
                .Any(static response => response.Members.Started.Count > 0));
        await lost.Process!.KillAsync();
        Directory.Delete(lost.DataDirectory, recursive: true);

        cluster.Start(lost);

        Assert.Equal(ServerCommand.Failed, await lost.Process.WaitForExitAsync());
        Assert.Contains("was started before", lost.Process.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task A_removed_initial_member_can_rejoin_only_as_a_new_member()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var removed = cluster.Members[2];
        var others = string.Join(',', cluster.Members[..2].Select(member => member.ClientUrl));
        var id = (await MembersAsync(cluster, cluster.Members[0])).Single(member => member.Name == removed.Name).ID;
        await removed.Process!.KillAsync();
        Directory.Delete(removed.DataDirectory, recursive: true);
        await Etcdctl.RunAsync(others, "member", "remove", $"{id:x}");

        cluster.Start(removed);

        Assert.Equal(ServerCommand.Failed, await removed.Process.WaitForExitAsync());
        Assert.Contains("was removed from the cluster", removed.Process.Output, StringComparison.Ordinal);
        await Etcdctl.RunAsync(others, "member", "add", removed.Name, $"--peer-urls={removed.PeerUrl}");
        cluster.Start(removed, "existing");
        await cluster.WaitUntilReadyAsync(removed);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task An_initial_member_can_start_after_its_peers_have_formed_the_cluster()
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft, 3);
        var late = cluster.Members[2];
        var others = cluster.Members[..2];
        others.ForEach(member => cluster.Start(member));
        foreach (var member in others)
        {
            await cluster.WaitUntilReadyAsync(member);
        }

        await Etcdctl.RunAsync(string.Join(',', others.Select(member => member.ClientUrl)), "put", "key", "value");

        cluster.Start(late);

        await cluster.WaitUntilReadyAsync(late);
        Assert.Contains("value", await Etcdctl.RunAsync(late.ClientUrl, "get", "key"), StringComparison.Ordinal);
        await WaitUntilPublishedAsync(cluster, late);
    }

    /// <summary>Waits until all running members know the given member's client URLs.</summary>
    private static async Task WaitUntilPublishedAsync(LocalCluster cluster, LocalMember member)
    {
        foreach (var observer in cluster.Members)
        {
            await LocalCluster.WaitUntilAsync($"{observer.Name} knows the client URLs of {member.Name}", observer, async () =>
                (await MembersAsync(cluster, observer)).Single(listed => listed.Name == member.Name).ClientURLs.Count > 0);
        }
    }

    private static async Task<IEnumerable<Member>> MembersAsync(LocalCluster cluster, LocalMember observer) =>
        (await new Cluster.ClusterClient(cluster.GetChannel(observer)).MemberListAsync(new() { Linearizable = true })).Members;

    /// <summary>Returns a hash of each file in the directory.</summary>
    private static SortedDictionary<string, string> HashFiles(string folder) => new(
        Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
            .ToDictionary(file => file, file => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))),
        StringComparer.Ordinal);

    private static Task<(int ExitCode, string Output)> StartAsync(string dataDirectory) => ServerCommand.RunAsync(
        $"--data-dir={dataDirectory}",
        "--name=a",
        "--listen-client-urls=http://127.0.0.1:0",
        $"--listen-peer-urls=http://127.0.0.1:{FreePort.Take()}");
}
