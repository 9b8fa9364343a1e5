// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Server.Tests.Auditing;
using Raft.Server.Tests.BackgroundTasks;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>Tests what hardened machines, scripts and load balancers expect of a member.</summary>
public sealed class MachineTests
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_member_whose_start_hangs_keeps_its_client_port_closed()
    {
        using var tls = new TlsFolder();
        var pipe = tls.GetPath("slow.crt");
        await FreeSpaceGuideTests.ShellAsync($"mkfifo '{pipe}'");
        await using var cluster = new LocalCluster(ServerProgram.Raft.With([.. tls.Options, $"--trusted-ca-file={pipe}"]), size: 1);
        cluster.StartAll();

        // The pipe opens once the member reads it.
        await using var reading = await Task.Run(() => File.Open(pipe, FileMode.Open, FileAccess.Write, FileShare.ReadWrite), Stop);

        var error = Assert.Throws<SocketException>(() => new TcpClient("127.0.0.1", cluster.Members[0].ClientPort));
        Assert.Equal(SocketError.ConnectionRefused, error.SocketErrorCode);
    }

    [Fact]
    public async Task The_log_and_the_audit_log_may_be_append_only()
    {
        using var audit = new AuditFile();
        var log = $"{audit.Path}.server";
        await using (var chattr = ChildProcess.Start("sh", ["-c", $"touch '{log}' '{audit.Path}' && chattr +a '{log}' '{audit.Path}'"]))
            Assert.SkipUnless(await chattr.WaitForExitAsync() == 0, "needs root, and a file system with that attribute");
        try
        {
            await using var cluster = await LocalCluster.StartAsync(size: 1, [.. audit.Options("all"), $"--log-outputs={log}"]);
            await new KV.KVClient(cluster.GetChannel(cluster.Members[0])).PutAsync(new() { Key = Key });

            await audit.AwaitAsync("KV/Put");
            await Until.TrueAsync("the log has lines", () => new FileInfo(log).Length > 0);
        }
        finally
        {
            await FreeSpaceGuideTests.ShellAsync($"chattr -a '{log}' '{audit.Path}'");
        }
    }

    [Fact]
    public async Task A_user_without_a_home_directory_can_use_TLS()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "changing the user needs root");
        using var tls = new TlsFolder();
        var member = new LocalMember("default", tls.GetPath("data"));
        string[] user = ["--reuid=61234", "--inh-caps=+dac_override", "--ambient-caps=+dac_override", "env", "-u", "HOME"];
        string[] options =
        [
            $"--data-dir={member.DataDirectory}", $"--listen-client-urls=https://127.0.0.1:{member.ClientPort}",
            $"--listen-peer-urls={member.PeerUrl}", $"--listen-metrics-urls={member.MetricsUrl}", .. tls.Options[..2],
        ];

        await using var process = ChildProcess.Start("setpriv", [.. user, ServerProgram.Raft.Path, .. options]);

        await Until.TrueAsync(
            "the start has ended", () => process.HasExited || process.Output.Contains("ready to serve", StringComparison.Ordinal));
        Assert.False(process.HasExited, process.Output);
    }

    [Fact]
    public async Task A_load_balancer_may_check_the_metrics_with_HEAD()
    {
        await using var server = await InProcessServer.StartAsync();
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Head, $"{server.ClientUrl}/metrics");

        using var response = await http.SendAsync(request, Stop);

        Assert.True(response.IsSuccessStatusCode);
    }

    [Fact]
    public async Task A_leader_that_was_paused_counts_a_late_heartbeat_for_each_follower()
    {
        const string Late = "etcd_server_heartbeat_send_failures_total";
        await using var cluster = await LocalCluster.StartAsync(size: 3, "--election-timeout=3000");
        var leader = await cluster.WaitForLeaderAsync();
        var before = (await Scrape.ReadAsync(leader.MetricsUrl))[Late];

        await FreeSpaceGuideTests.ShellAsync($"kill -STOP {leader.Process!.Id}; sleep 0.5; kill -CONT {leader.Process.Id}");

        await Until.TrueAsync("they are counted", async () => (await Scrape.ReadAsync(leader.MetricsUrl))[Late] >= before + 2);
    }
}
