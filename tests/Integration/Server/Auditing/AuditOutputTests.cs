// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Auditing;

/// <summary>Tests destinations of the audit log that are blocked, full or rotated.</summary>
public sealed class AuditOutputTests : IDisposable
{
    private readonly AuditFile _log = new();

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task A_blocked_destination_delays_no_call_and_a_flood_pushes_out_no_administration()
    {
        await using (var mkfifo = ChildProcess.Start("mkfifo", [_log.Path]))
            Assert.Equal(0, await mkfifo.WaitForExitAsync());
        await using var cluster = await LocalCluster.StartAsync(size: 1, [.. _log.Options("all"), "--bcrypt-cost=4"]);
        var (member, channel) = (cluster.Members[0], cluster.GetChannel(cluster.Members[0]));
        var (kv, auth) = (new KV.KVClient(channel), new Auth.AuthClient(channel));
        var reads = Enumerable.Repeat(new RequestOp { RequestRange = new() { Key = ByteString.CopyFrom(new byte[400]) } }, 8);

        await FloodAsync("read", () => kv.TxnAsync(new() { Success = { reads } }).ResponseAsync);
        await auth.UserAddAsync(new() { Name = "root", Password = "root" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
        Metadata root = [new("token", (await auth.AuthenticateAsync(new() { Name = "root", Password = "root" })).Token)];
        await FloodAsync("denial", () => Assert.ThrowsAsync<RpcException>(() => kv.TxnAsync(new() { Success = { reads } }).ResponseAsync));

        // Together, these are larger than the gap that the large lines of a flood leave.
        var roles = Enumerable.Range(100, 50).Select(number => $"{number}{new string('r', 400)}").ToList();
        foreach (var role in roles)
            await auth.RoleAddAsync(new() { Name = role }, root);

        var dropped = (await CountDroppedAsync("read"), await CountDroppedAsync("denial"));
        await using var reader = ChildProcess.Start("cat", [_log.Path]);
        await Until.TrueAsync("the drops are marked", () => reader.Output.Contains("Audit/Drop", StringComparison.Ordinal));
        var lines = reader.Output.TrimEnd().Split('\n').Select(line => JsonNode.Parse(line)!).ToList();
        Assert.Equal(
            roles, lines.Where(line => (string?)line["method"] == "Auth/RoleAdd").Select(line => (string?)line["target"]!["role"]));
        Assert.Equal(dropped, ((double)lines[^1]["dropped"]!["read"]!, (double)lines[^1]["dropped"]!["denial"]!));

        Task FloodAsync(string kind, Func<Task> call) => Until.TrueAsync($"a {kind} is dropped", async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => call()));
            return await CountDroppedAsync(kind) > 0;
        });

        async Task<double> CountDroppedAsync(string kind) =>
            (await Scrape.ReadAsync(member.MetricsUrl))[$"raft_server_audit_dropped_lines_total{{class=\"{kind}\"}}"];
    }

    [Fact]
    public async Task Lines_wait_for_a_full_disk_and_continue_in_a_new_file_after_a_rotation()
    {
        File.CreateSymbolicLink(_log.Path, "/dev/full");
        await using var cluster = await LocalCluster.StartAsync(size: 1, _log.Options("writes"));
        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8("key") });
        await Until.TrueAsync("it is reported", () => cluster.Members[0].Process!.Output.Contains("Cannot write the audit log"));

        File.Delete(_log.Path);
        await _log.AwaitAsync("KV/Put");
        File.Move(_log.Path, _log.Path + ".1");
        await kv.DeleteRangeAsync(new() { Key = ByteString.CopyFromUtf8("key") });

        await _log.AwaitAsync("KV/DeleteRange");
        Assert.DoesNotContain(_log.Lines, line => (string?)line["method"] == "KV/Put");
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(_log.Path) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
    }

    [Fact]
    public async Task Members_that_share_a_file_lose_no_line()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3, _log.Options("writes"));

        await Parallel.ForAsync(0, 3_000, new ParallelOptions { MaxDegreeOfParallelism = 6 }, async (number, stop) =>
            await new KV.KVClient(cluster.GetChannel(cluster.Members[number % 3]))
                .PutAsync(new() { Key = ByteString.CopyFromUtf8("key") }, cancellationToken: stop));
        await Task.WhenAll(cluster.Members.Select(member => member.Process!.TerminateAsync()));

        Assert.Equal(
            Enumerable.Range(2, 3_000),
            _log.Lines.Where(line => line["changed"] is not null).Select(line => (int)line["revision"]!).Order());
    }

    [Fact]
    public async Task A_line_that_a_power_loss_has_torn_does_not_swallow_the_next()
    {
        await File.WriteAllTextAsync(_log.Path, """{"audit":"wri""");

        await (await InProcessServer.StartAsync(_log.Options("administration"))).DisposeAsync();

        Assert.Equal("Member/Start", (string?)JsonNode.Parse((await File.ReadAllLinesAsync(_log.Path))[1])!["method"]);
    }

    [Fact]
    public async Task A_member_notices_that_the_reader_of_its_output_has_left_and_reports_the_lost_lines_when_it_stops()
    {
        var (launcher, url) = ($"{_log.Path}.sh", $"http://127.0.0.1:{FreePort.Take()}");
        await File.WriteAllTextAsync(launcher, $"""exec "{ServerProgram.Raft.Path}" "$@" > >(true)""");
        await using var member = ChildProcess.Start("bash",
        [
            launcher, $"--data-dir={_log.Path}.data", "--audit-level=all", "--log-outputs=stderr",
            $"--listen-client-urls={url}", $"--listen-peer-urls=http://127.0.0.1:{FreePort.Take()}",
        ]);
        await Until.TrueAsync("it serves", () => member.Output.Contains("Listening on", StringComparison.Ordinal));
        using var channel = GrpcChannel.ForAddress(url);
        await new KV.KVClient(channel).PutAsync(new() { Key = ByteString.CopyFromUtf8("key") });

        Assert.Equal(0, await member.TerminateAsync());

        Assert.Contains("has not taken the last lines of the audit log", member.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task The_commands_of_the_guide_find_a_deletion_in_rotated_files()
    {
        const string Rotate = """gzip a/audit.log; echo '{"audit":"wri' > a/audit.log""";
        var folder = Path.GetDirectoryName(_log.Path)!;
        Directory.CreateDirectory($"{folder}/a");
        await using var cluster = await LocalCluster.StartAsync(size: 1, "--audit-level=writes", $"--audit-output={folder}/a/audit.log");
        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        foreach (var key in new[] { "/demo/a", "/demo/b", "/demo/c" })
            await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8(key) });
        await kv.DeleteRangeAsync(new() { Key = ByteString.CopyFromUtf8("/demo/b") });
        await kv.DeleteRangeAsync(new() { Key = ByteString.CopyFromUtf8("/demo/"), RangeEnd = ByteString.CopyFrom([.. "/demo/"u8, 0xff]) });
        await cluster.Members[0].Process!.TerminateAsync();

        var commands = (await File.ReadAllTextAsync(Repository.Find("docs/how-to/audit.md"))).Split("```")
            .Where(block => block.StartsWith("sh\nzcat", StringComparison.Ordinal)).Select(block => block[3..]);
        await using var shell = ChildProcess.Start("bash", ["-ec", $"cd {folder}; {Rotate}\n{string.Concat(commands)}"]);

        Assert.Equal(0, await shell.WaitForExitAsync());
        Assert.Equal([6, 6], shell.Output.Trim().Split('\n').Select(line => (int)JsonNode.Parse(line)!["revision"]!));
    }

    [Fact]
    public async Task A_missing_folder_prevents_the_start()
    {
        var (code, output) = await ServerCommand.RunAsync(
            $"--data-dir={_log.Path}.data", "--audit-level=all", $"--audit-output={_log.Path}.d/audit.log");

        Assert.Equal(ServerCommand.Failed, code);
        Assert.Contains("--audit-output: ", output, StringComparison.Ordinal);
    }
}
