// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Server.Settings;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>Starts the server in the ways in which etcd is started.</summary>
public sealed class EtcdLauncherTests : IDisposable
{
    private const string AnyPorts = "--listen-client-urls=http://localhost:0 --listen-peer-urls=http://localhost:0";
    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    private readonly string _folder = Directory.CreateTempSubdirectory("raft-server-tests-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Notifies_systemd_and_logs_the_chosen_ports_to_a_file()
    {
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint($"{_folder}/notify"));
        await using var server = Shell($"NOTIFY_SOCKET=$PWD/notify ETCD_LOG_OUTPUTS=log,stderr exec \"$0\" {AnyPorts}");

        var message = new byte[100];
        Assert.Equal("READY=1", Encoding.UTF8.GetString(message, 0, await systemd.ReceiveAsync(message).WaitAsync(TimeSpan.FromMinutes(1))));
        Assert.Equal(0, await server.TerminateAsync());
        Assert.Matches(@"Listening on http://127\.0\.0\.1:[1-9]", await File.ReadAllTextAsync($"{_folder}/log"));
    }

    [Theory]
    [InlineData("etcd", "", @"\Aetcd Version: 3\.7\.1\n")]
    [InlineData("etcd", "RAFT_REPORTED_ETCD_VERSION=3.5.30", @"\Aetcd Version: 3\.5\.30\n")]
    [InlineData("raft-server", "", @"\A\d+\.\d+\.\d+\S*\netcd Version: ")]
    public async Task The_version_output_depends_on_the_name(string name, string variable, string expected)
    {
        await using var shell = Shell($"ln -s \"$0\" {name} && {variable} ./{name} -version");

        Assert.Equal(0, await shell.WaitForExitAsync());
        Assert.Matches(expected, shell.Output);
    }

    [Theory]
    [InlineData("ETCD_DATA_DIR=other")]
    [InlineData("ETCD_NAME=other")]
    public async Task A_member_does_not_start_empty_because_a_variable_of_etcd_takes_effect(string variable)
    {
        await using (var first = Shell($"exec \"$0\" {AnyPorts}"))
            await Until.TrueAsync("the member is ready", () => first.Output.Contains("ready to serve", StringComparison.Ordinal));
        await using var second = Shell($"{variable} exec \"$0\" {AnyPorts}");

        Assert.Equal(ServerCommand.Failed, await second.WaitForExitAsync());
        Assert.Contains("default.raft' has the data of a member", second.Output);
        Assert.Single(Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public async Task A_member_does_not_serve_its_old_data_after_a_restore_into_the_default_directory_of_etcd()
    {
        await StartAndStopAsync("");
        var ofEtcd = Directory.CreateDirectory($"{_folder}/default.etcd/member");

        await using var refused = Shell($"exec \"$0\" {AnyPorts}");

        Assert.Equal(ServerCommand.Failed, await refused.WaitForExitAsync());
        Assert.Contains("default.etcd' contains data of etcd that was restored or copied after", refused.Output);
        await StartAndStopAsync("--data-dir=$PWD/default.raft");
        ofEtcd.LastWriteTimeUtc = DateTime.UtcNow.AddDays(-1);
        await StartAndStopAsync("");

        async Task StartAndStopAsync(string flag)
        {
            await using var member = Shell($"exec \"$0\" {AnyPorts} {flag}");
            await Until.TrueAsync("the member is ready", () => member.Output.Contains("ready to serve", StringComparison.Ordinal));
            await member.TerminateAsync();
        }
    }

    [Fact]
    public async Task A_data_directory_is_created_in_an_existing_folder_with_any_name()
    {
        await using var member = Shell($"mkdir '100%$' && exec \"$0\" {AnyPorts} '--data-dir=100%$/data'");

        await Until.TrueAsync("the member is ready", () => member.Output.Contains("ready to serve", StringComparison.Ordinal));
        Assert.True(Directory.Exists($"{_folder}/100%$/data/store"));
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task The_printed_command_converts_the_directory_of_etcd()
    {
        await using var cluster = await LocalCluster.StartAsync(ServerProgram.Etcd, parentFolder: $"{_folder}/it's here");
        var member = cluster.Members[0];
        await Client(cluster).PutAsync(new() { Key = Key });
        await member.Process!.TerminateAsync();

        cluster.Program = ServerProgram.Raft;
        cluster.Start(member);
        Assert.Equal(ServerCommand.Failed, await member.Process.WaitForExitAsync());
        await using var conversion = Shell(member.Process.Output.Split('`')[1]);
        Assert.Equal(0, await conversion.WaitForExitAsync());
        cluster.Start(member, "new", $"--data-dir={member.DataDirectory}.raft");

        await AssertHasKeyAsync(cluster);
        Assert.Equal(["member"], Directory.GetFileSystemEntries(member.DataDirectory).Select(Path.GetFileName));
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Knows_every_flag_of_etcd()
    {
        await using var etcd = ChildProcess.Start(ServerProgram.Etcd.Path, ["--help"]);
        await etcd.WaitForExitAsync();
        var flags = etcd.Output.Split('\n').Where(line => line.StartsWith("  --", StringComparison.Ordinal)).ToList();

        Assert.InRange(flags.Count, 100, 200);
        Assert.All(flags, line => Assert.NotNull(SettingList.Find(line[4..].Split(' ')[0])));
    }

    [Theory]
    [InlineData("data-dir: old", "old")]
    [InlineData("name: old", "old.etcd")]
    public async Task Finds_the_data_that_etcd_would_use_with_the_same_file(string setting, string directory)
    {
        Directory.CreateDirectory($"{_folder}/{directory}/member");
        await using var server = Shell($"echo {setting} > file && exec \"$0\" {AnyPorts} --config-file file --data-dir new");

        Assert.Equal(ServerCommand.Failed, await server.WaitForExitAsync());
        Assert.Contains($"{directory}' contains data of etcd", server.Output);
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_survivor_forms_a_new_cluster_that_can_grow_again()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        await Client(cluster).PutAsync(new() { Key = Key });
        await Task.WhenAll(cluster.Members.Select(member => member.Process!.TerminateAsync()));

        var before = Protocol.RevisionJump.RevisionAt(DateTimeOffset.UtcNow);
        cluster.Start(cluster.Members[0], "new", "--force-new-cluster");

        await AssertHasKeyAsync(cluster);
        var revision = (await Client(cluster).RangeAsync(new() { Key = Key })).Header.Revision;
        Assert.InRange(revision, before, Protocol.RevisionJump.RevisionAt(DateTimeOffset.UtcNow));
        await cluster.AddLearnerAsync();
        await cluster.Members[0].Process!.TerminateAsync();
        cluster.Restart(cluster.Members[0]); // with the flag
        await AssertHasKeyAsync(cluster);
        Assert.Equal(2, (await new Cluster.ClusterClient(cluster.GetChannel(cluster.Members[0])).MemberListAsync(new())).Members.Count);
    }

    [Fact]
    public async Task Peers_connect_with_self_signed_certificates()
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft.With("--peer-auto-tls"), 2);
        cluster.Members.ForEach(member => member.PeerScheme = "https");
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await Client(cluster).PutAsync(new() { Key = Key });

        await AssertHasKeyAsync(cluster);
    }

    [Fact]
    public async Task Separate_HTTP_URLs_take_the_gateway_from_the_client_URLs()
    {
        var url = $"http://127.0.0.1:{FreePort.Take()}";
        await using var cluster = await LocalCluster.StartAsync(1, $"--listen-client-http-urls={url}");
        using var http = new HttpClient();
        using var put = new StringContent("""{"key": "a2V5"}""");

        Assert.Equal(HttpStatusCode.NotFound, (await http.PostAsync($"{cluster.Endpoints}/v3/kv/put", put)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.PostAsync($"{url}/v3/kv/put", put)).StatusCode);
        await AssertHasKeyAsync(cluster);
    }

    [Fact]
    public async Task With_the_portable_file_API_a_cluster_locks_its_data_and_survives_a_crash()
    {
        await using var cluster = await LocalCluster.StartAsync(3, "--portable-files");
        await Client(cluster).PutAsync(new() { Key = Key });
        var (_, output) = await ServerCommand.RunAsync([.. AnyPorts.Split(' '), "--portable-files", "--data-dir", cluster.Members[0].DataDirectory]);
        await Task.WhenAll(cluster.Members.Select(member => member.Process!.KillAsync()));
        cluster.StartAll();

        await AssertHasKeyAsync(cluster);
        Assert.Contains("in use by another process", output);
    }

    private static KV.KVClient Client(LocalCluster cluster) => new(cluster.GetChannel(cluster.Members[0]));

    private static async Task AssertHasKeyAsync(LocalCluster cluster)
    {
        await cluster.WaitUntilReadyAsync(cluster.Members[0]);
        Assert.Single((await Client(cluster).RangeAsync(new() { Key = Key })).Kvs);
    }

    /// <summary>Runs a command in the test's folder, with the path of the server in $0.</summary>
    private ChildProcess Shell(string command) => ChildProcess.Start("/bin/sh", ["-c", $"cd \"$1\" && {command}", ServerProgram.Raft.Path, _folder]);
}
