// SPDX-License-Identifier: Apache-2.0

using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>Tests directories, listen URLs and command lines as they occur in etcd's runbooks and launchers.</summary>
public sealed class AdministrationTests
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    [Fact]
    public async Task Unrelated_files_and_repeated_addresses_do_not_prevent_a_first_start()
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft, 1);
        var member = cluster.Members[0];
        var notes = Path.Combine(Directory.CreateDirectory(Path.Combine(member.DataDirectory, "ssl")).FullName, "notes");
        await File.WriteAllTextAsync(notes, "kept");

        cluster.Start(
            member, "new", $"--listen-client-urls={member.ClientUrl},{member.ClientUrl},http://localhost:{member.ClientPort}",
            $"--log-outputs={member.DataDirectory}/server.log", "--client-cert-auth", "--max-request-bytes=1073741824",
            "--watch-progress-notify-interval=50ms");
        await cluster.WaitUntilReadyAsync();

        Assert.Equal("kept", await File.ReadAllTextAsync(notes));
    }

    [Fact]
    public async Task Two_listeners_on_one_address_are_refused_before_anything_is_written()
    {
        var (directory, port) = (Path.Combine(Path.GetTempPath(), Path.GetRandomFileName()), FreePort.Take());

        var (exitCode, output) = await ServerCommand.RunAsync(
            $"--data-dir={directory}", $"--listen-client-urls=http://127.0.0.1:{port}", $"--listen-peer-urls=http://localhost:{port}");

        Assert.Equal((ServerCommand.InvalidSettings, false), (exitCode, Path.Exists(directory)));
        Assert.Contains("share an address", output);
    }

    [Theory]
    [InlineData("/readyz")]
    [InlineData("/health")]
    public async Task A_ready_member_has_published_its_client_URL(string check)
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft, 3);
        using var http = new HttpClient { BaseAddress = new(cluster.Members[0].ClientUrl) };
        cluster.StartAll();

        for (var deadline = DateTime.UtcNow.AddMinutes(1); !await PassesAsync();)
            Assert.True(DateTime.UtcNow < deadline, "the member did not become ready");

        using var list = await http.PostAsync(new Uri("/v3/cluster/member/list", UriKind.Relative), new StringContent("{}"));
        var own = (await list.Content.ReadFromJsonAsync<JsonNode>())!["members"]!.AsArray()
            .Single(member => (string?)member!["name"] == cluster.Members[0].Name)!;
        Assert.Equal(cluster.Members[0].ClientUrl, (string?)own["clientURLs"]?[0]);

        // The window is short, so this polls without a pause.
        Task<bool> PassesAsync() => http.GetAsync(new Uri(check, UriKind.Relative)).ContinueWith(
            sent => sent is { IsCompletedSuccessfully: true, Result.IsSuccessStatusCode: true }, TaskScheduler.Default);
    }

    [Fact]
    [System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
    public async Task A_restore_fills_a_linked_directory_in_place_and_takes_flags_in_any_position()
    {
        await using var source = await LocalCluster.StartAsync(1);
        var channel = source.GetChannel(source.Members[0]);
        await new KV.KVClient(channel).PutAsync(new() { Key = Key, Value = Key });
        var backup = Path.Combine(source.Folder, "backup.db");
        using var export = new Maintenance.MaintenanceClient(channel).Snapshot(new());
        await File.WriteAllBytesAsync(backup, await export.ResponseStream.ReadAllAsync().SelectMany(chunk => chunk.Blob).ToArrayAsync());

        await using var target = new LocalCluster(ServerProgram.Raft, 1);
        var (member, mode) = (target.Members[0], (UnixFileMode)0b111_101_000);
        var disk = Directory.CreateDirectory(Path.Combine(target.Folder, "disk", "lost+found")).Parent!.FullName;
        File.SetUnixFileMode(disk, mode);
        Directory.CreateSymbolicLink(member.DataDirectory, disk);
        string[] restore =
        [
            "--data-dir", "wrong", "snapshot", $"--data-dir={member.DataDirectory}", "restore", "--wal-dir=", backup, "--name", member.Name,
            "--initial-cluster-token=", "--initial-memory-map-size=1", $"--initial-advertise-peer-urls={member.PeerUrl}",
        ];
        var (exitCode, output) = await ServerCommand.RunAsync(restore);

        Assert.True(exitCode == 0, output);
        Assert.Equal((disk, mode), (new DirectoryInfo(member.DataDirectory).LinkTarget, File.GetUnixFileMode(disk)));
        Assert.Equal(ServerCommand.Failed, (await ServerCommand.RunAsync(restore)).ExitCode);
        Assert.Contains("\"Keys\" : 1", (await ServerCommand.RunAsync("-w", "fields", "snapshot", "status", backup)).Output);
        target.StartAll();
        await target.WaitUntilReadyAsync();
        Assert.Equal(Key, (await new KV.KVClient(target.GetChannel(member)).RangeAsync(new() { Key = Key })).Kvs[0].Value);
    }

    [Fact]
    public async Task The_size_in_use_excludes_compacted_data_and_the_member_reclaims_it_long_before_the_quota()
    {
        await using var cluster = await LocalCluster.StartAsync(1, $"--quota-backend-bytes={64 << 20}");
        var channel = cluster.GetChannel(cluster.Members[0]);
        var (kv, maintenance) = (new KV.KVClient(channel), new Maintenance.MaintenanceClient(channel));
        await cluster.WaitForLatestVersionAsync();

        await OverwriteAndCompactAsync(megabytes: 5);
        await Until.TrueAsync("the size in use has fallen", async () =>
            await maintenance.StatusAsync(new()) is { DbSize: > 5_000_000, DbSizeInUse: < 1_100_000 });
        await OverwriteAndCompactAsync(megabytes: 10);
        await Until.TrueAsync("the size has fallen", async () => (await maintenance.StatusAsync(new())).DbSize < 2_000_000);

        async Task OverwriteAndCompactAsync(int megabytes)
        {
            var revision = 0L;
            for (; megabytes > 0; megabytes--)
                revision = (await kv.PutAsync(new() { Key = Key, Value = ByteString.CopyFrom(new byte[1_000_000]) })).Header.Revision;
            await kv.CompactAsync(new() { Revision = revision, Physical = true });
        }
    }
}
