// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Snapshots;

/// <summary>Tests the <c>snapshot restore</c> and <c>snapshot status</c> commands.</summary>
public sealed class RestoreTests : IDisposable
{
    private const int Keys = 500;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-server-tests-");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Snapshot => Path.Combine(_folder.FullName, "backup");

    private string Target => Path.Combine(_folder.FullName, "target");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [Trait("Needs", "programs")]
    public async Task Restores_a_snapshot_with_all_its_data_as_a_new_cluster_of_any_size(int size)
    {
        const long Bump = 1_000_000;
        var saved = await SaveClusterAsync();
        await using var cluster = await StartRestoredAsync(size, "--bump-revision", $"{Bump}", "--mark-compacted");
        var member = cluster.Members[^1];
        var channel = cluster.GetChannel(member);
        var root = new Metadata
        {
            { "token", (await new Auth.AuthClient(channel).AuthenticateAsync(new() { Name = "root", Password = "root" })).Token },
        };
        var kv = new KV.KVClient(channel);

        // The cluster is new and contains only the restored members.
        var members = await new Cluster.ClusterClient(channel).MemberListAsync(new() { Linearizable = true }, root);
        Assert.NotEqual(saved.ClusterId, members.Header.ClusterId);
        Assert.Equal(cluster.Members.Select(other => other.Name), members.Members.Select(other => other.Name).Order());
        Assert.DoesNotContain(saved.MemberId, members.Members.Select(other => other.ID));

        // The keys keep their versions, and the revision is higher than any earlier one.
        var all = await kv.RangeAsync(new() { Key = Bytes("k"), RangeEnd = Bytes("l") }, root);
        Assert.Equal(Keys, all.Count);
        Assert.All(all.Kvs, pair => Assert.Equal(2, pair.Version));
        Assert.Equal(saved.Revision + Bump, all.Header.Revision);
        await AssertRejectedAsync(
            StatusCode.OutOfRange, "etcdserver: mvcc: required revision has been compacted",
            kv.RangeAsync(new() { Key = Bytes("k"), Revision = saved.Revision }, root).ResponseAsync);

        // A watcher that resumes from its last revision is notified that it missed changes.
        using (var watch = new Watch.WatchClient(channel).Watch(root))
        {
            await watch.RequestStream.WriteAsync(
                new() { CreateRequest = new() { Key = Bytes("k"), StartRevision = saved.Revision + 1 } }, Stop);
            Assert.True(await watch.ResponseStream.MoveNext(Stop) && watch.ResponseStream.Current.Created);
            Assert.True(await watch.ResponseStream.MoveNext(Stop));
            Assert.Equal(
                (true, saved.Revision + Bump), (watch.ResponseStream.Current.Canceled, watch.ResponseStream.Current.CompactRevision));
        }

        // Leases and their keys are restored, and each lease has its full TTL.
        var lease = await new Lease.LeaseClient(channel).LeaseTimeToLiveAsync(new() { ID = saved.Lease, Keys = true }, root);
        Assert.Equal((600, "leased"), (lease.GrantedTTL, Assert.Single(lease.Keys).ToStringUtf8()));
        Assert.InRange(lease.TTL, 500, 600);

        // etcd's format contains no sessions, so a retry fails instead of taking effect a second time.
        await Assert.ThrowsAsync<RpcException>(
            () => kv.PutAsync(new() { Key = Bytes("once") }, [.. root, .. InSession(saved.Session)]).ResponseAsync);

        // Users keep their permissions.
        var alice = new Metadata
        {
            { "token", (await new Auth.AuthClient(channel).AuthenticateAsync(new() { Name = "alice", Password = "pw" })).Token },
        };
        var put = await kv.PutAsync(new() { Key = Bytes("app/1") }, alice);
        Assert.Equal(saved.Revision + Bump + 1, put.Header.Revision);
        await AssertRejectedAsync(
            StatusCode.PermissionDenied, "etcdserver: permission denied", kv.PutAsync(new() { Key = Bytes("k") }, alice).ResponseAsync);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Keeps_the_revisions_and_the_history_if_the_revision_is_not_bumped()
    {
        await SaveAsync();
        await using var cluster = await StartRestoredAsync(1, "--bump-revision=0");
        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));

        Assert.Equal("1", (await kv.RangeAsync(new() { Key = Bytes("a"), Revision = 2 })).Kvs[0].Value.ToStringUtf8());
        Assert.Equal(4, (await kv.PutAsync(new() { Key = Bytes("a") })).Header.Revision);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task By_default_all_members_jump_to_the_clock_once_before_they_serve()
    {
        await SaveAsync();
        var before = Protocol.RevisionJump.RevisionAt(DateTimeOffset.UtcNow);
        await using var cluster = await StartRestoredAsync(3);

        var revisions = await ReadRevisionsAsync();
        Assert.InRange(Assert.Single(revisions), before, Protocol.RevisionJump.RevisionAt(DateTimeOffset.UtcNow));
        foreach (var member in cluster.Members)
            await member.Process!.KillAsync();
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        Assert.Equal(revisions, await ReadRevisionsAsync());

        async Task<HashSet<long>> ReadRevisionsAsync() =>
        [
            .. await Task.WhenAll(cluster.Members.Select(async member =>
                (await new KV.KVClient(cluster.GetChannel(member)).RangeAsync(new() { Key = Bytes("a"), Serializable = true }))
                .Header.Revision)),
        ];
    }

    [Theory]
    [InlineData("ETCD_INITIAL_CLUSTER")]
    [InlineData("RAFT_CONFIG_FILE")]
    [InlineData("ETCD_CONFIG_FILE")]
    [Trait("Needs", "programs")]
    public async Task Reads_the_members_from_the_same_sources_as_the_server(string variable)
    {
        const string Members = "a=http://127.0.0.1:1,b=http://127.0.0.1:2";
        await SaveAsync();
        var file = Path.Combine(_folder.FullName, "settings.yaml");
        await File.WriteAllTextAsync(file, $"initial-cluster: {Members}\nclient-transport-security: {{cert-file: /absent}}\n", Stop);
        Dictionary<string, string> variables = new()
        {
            [variable] = variable.EndsWith("FILE", StringComparison.Ordinal) ? file : Members,
            ["ETCD_NAME"] = "a",
            ["ETCD_LISTEN_PEER_URLS"] = "http://127.0.0.1:1",
            ["ETCD_DATA_DIR"] = Target,
        };

        await using var restore = ChildProcess.Start(ServerProgram.Raft.Path, ["snapshot", "restore", Snapshot], variables);

        Assert.True(await restore.WaitForExitAsync() == 0, restore.Output);
        Assert.Contains($"into '{Target}'", restore.Output, StringComparison.Ordinal);
        Assert.Contains("b (http://127.0.0.1:2)", restore.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task A_member_that_was_restored_alone_starts_only_with_settings_that_list_no_other_member()
    {
        await SaveAsync();
        await using var cluster = new LocalCluster(ServerProgram.Raft, size: 2);
        var member = cluster.Members[0];
        Assert.Equal(0, (await ServerCommand.RunAsync("snapshot", "restore", Snapshot, $"--data-dir={member.DataDirectory}")).ExitCode);

        for (var attempt = 0; attempt < 2; attempt++)
        {
            cluster.Start(member);
            Assert.NotEqual(0, await member.Process!.WaitForExitAsync());
            Assert.Contains("would form separate clusters", member.Process.Output, StringComparison.Ordinal);
        }

        cluster.Members.RemoveAt(1);
        cluster.Start(member);
        await cluster.WaitUntilReadyAsync();
        Assert.Equal("a\n2\n", await Etcdctl.RunAsync(member.ClientUrl, "get", "a"));
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task A_member_refuses_to_start_if_a_script_has_put_the_data_of_etcd_into_its_directory()
    {
        await SaveAsync();
        Assert.Equal(0, (await RestoreAsync()).ExitCode);
        Directory.CreateDirectory(Path.Combine(Target, "member"));

        var (exitCode, output) = await ServerCommand.RunAsync($"--data-dir={Target}");

        Assert.NotEqual(0, exitCode);
        Assert.Contains($"snapshot restore {Target}/member/snap/db", output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task A_restored_member_can_restart_and_accept_new_members()
    {
        await SaveAsync();
        await using var cluster = await StartRestoredAsync(1);
        var first = cluster.Members[0];
        await Etcdctl.RunAsync(first.ClientUrl, "put", "a", "3");
        await first.Process!.KillAsync();
        cluster.Start(first);
        await cluster.WaitUntilReadyAsync(first);
        Assert.Equal("a\n3\n", await Etcdctl.RunAsync(first.ClientUrl, "get", "a"));

        var second = cluster.AddMember("b");
        await Etcdctl.RunAsync(first.ClientUrl, "member", "add", "b", "--learner", $"--peer-urls={second.PeerUrl}");
        cluster.Start(second, "existing");
        await LocalCluster.WaitUntilAsync("the new member is promoted", second, async () =>
            (await Etcdctl.TryAsync(first.ClientUrl, "member", "promote", await IdOfAsync(first, "b"))).ExitCode == 0);
        Assert.Equal("a\n3\n", await Etcdctl.RunAsync(second.ClientUrl, "get", "a"));
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task The_cluster_ID_depends_on_the_settings_and_the_snapshot()
    {
        await SaveAsync();
        const string Members = "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2";
        var first = await ClusterAsync("--name=a", "--initial-advertise-peer-urls=http://127.0.0.1:1", Members);

        Assert.Equal(first, await ClusterAsync("--name=b", "--initial-advertise-peer-urls=http://127.0.0.1:2", Members));
        Assert.NotEqual(
            first,
            await ClusterAsync("--name=b", "--initial-advertise-peer-urls=http://127.0.0.1:2", Members, "--initial-cluster-token=other"));
        Assert.NotEqual(first, await ClusterAsync(
            "--name=b", "--initial-advertise-peer-urls=http://127.0.0.1:2", Members, "--bump-revision=7", "--mark-compacted"));
        await SaveAsync(value: "other");
        Assert.NotEqual(first, await ClusterAsync("--name=b", "--initial-advertise-peer-urls=http://127.0.0.1:2", Members));

        async Task<string> ClusterAsync(params string[] settings)
        {
            var (exitCode, output) = await RestoreAsync(settings);
            Assert.True(exitCode == 0, output);
            Directory.Delete(Target, recursive: true);
            return output.Split('\n')[0].Split("cluster")[^1];
        }
    }

    [Theory]
    [InlineData("last byte missing", "the SHA-256 at its end is missing")]
    [InlineData("truncated at a block", "the SHA-256 at its end is missing")]
    [InlineData("last block missing", "is damaged: its content has the SHA-256")]
    [InlineData("flipped bit in the content", "is damaged: its content has the SHA-256")]
    [InlineData("flipped bit in the SHA-256", "is damaged: its content has the SHA-256")]
    [InlineData("empty", "is not a snapshot of this server")]
    [InlineData("text file", "is not a snapshot of this server")]
    [Trait("Needs", "programs")]
    public async Task Rejects_invalid_snapshots_and_writes_nothing(string damage, string expected)
    {
        await SaveAsync();
        var bytes = await File.ReadAllBytesAsync(Snapshot, Stop);
        switch (damage)
        {
            case "last byte missing": bytes = bytes[..^1]; break;
            case "truncated at a block": bytes = bytes[..^(512 + 32)]; break;
            case "last block missing": bytes = bytes[..^512]; break;
            case "flipped bit in the content": bytes[bytes.Length / 2] ^= 1; break;
            case "flipped bit in the SHA-256": bytes[^1] ^= 1; break;
            case "empty": bytes = []; break;
            case "text file": bytes = [.. Enumerable.Repeat((byte)'x', 10_000)]; break;
        }

        await File.WriteAllBytesAsync(Snapshot, bytes, Stop);
        var (exitCode, output) = await RestoreAsync();
        Assert.Equal(ServerCommand.Failed, exitCode);
        Assert.Contains(expected, output, StringComparison.Ordinal);
        Assert.Equal([Snapshot], Directory.GetFileSystemEntries(_folder.FullName));
        (exitCode, output) = await ServerCommand.RunAsync("snapshot", "status", Snapshot);
        Assert.Equal(ServerCommand.Failed, exitCode);
        Assert.Contains(expected, output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Rejects_a_truncated_file_even_if_the_hash_check_is_skipped()
    {
        await SaveAsync();
        var bytes = await File.ReadAllBytesAsync(Snapshot, Stop);
        await File.WriteAllBytesAsync(Snapshot, bytes[..^32], Stop);
        Assert.Equal(ServerCommand.Failed, (await RestoreAsync()).ExitCode);
        Assert.Equal(0, (await RestoreAsync("--skip-hash-check")).ExitCode);
        Assert.Equal(0, (await ServerCommand.RunAsync("snapshot", "status", Snapshot, "--skip-hash-check")).ExitCode);
        Directory.Delete(Target, recursive: true);

        await File.WriteAllBytesAsync(Snapshot, bytes[..(bytes.Length / 2 / 512 * 512)], Stop);
        var (exitCode, output) = await RestoreAsync("--skip-hash-check");
        Assert.True(exitCode == ServerCommand.Failed, output);
        Assert.Equal([Snapshot], Directory.GetFileSystemEntries(_folder.FullName));
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Does_not_restore_over_the_data_of_etcd()
    {
        await SaveAsync();
        var etcd = Directory.CreateDirectory(Path.Combine(Target, "member")).FullName;
        var (exitCode, output) = await RestoreAsync();
        Assert.Equal(ServerCommand.Failed, exitCode);
        Assert.Contains("contains 'member'", output, StringComparison.Ordinal);
        Assert.Equal([etcd], Directory.GetFileSystemEntries(Target));

        Directory.Delete(etcd);
        Assert.Equal(0, (await RestoreAsync()).ExitCode);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Replaces_the_leftovers_of_an_interrupted_restore()
    {
        await SaveAsync();
        var leftover = Directory.CreateDirectory(Path.Combine(Target, "restoring", "store")).FullName;
        await File.WriteAllTextAsync(Path.Combine(leftover, "CURRENT"), "half", Stop);
        Assert.Contains("has not finished", (await ServerCommand.RunAsync($"--data-dir={Target}")).Output, StringComparison.Ordinal);
        Assert.Equal(0, (await RestoreAsync()).ExitCode);
        Assert.False(Directory.Exists(leftover));
        Assert.Equal([Snapshot, Target], Directory.GetFileSystemEntries(_folder.FullName).Order());
    }

    [Theory]
    [InlineData("must be specified together", "--bump-revision=5")]
    [InlineData("must be specified together", "--mark-compacted")]
    [InlineData("must be specified together", "--bump-revision=-5", "--mark-compacted")]
    [InlineData("--initial-cluster must contain a", "--name=a", "--initial-cluster=b=http://127.0.0.1:1")]
    [InlineData("--nonsense", "--nonsense=1")]
    public async Task Reports_invalid_settings(string expected, params string[] settings)
    {
        var (exitCode, output) = await RestoreAsync(settings);
        Assert.Equal(ServerCommand.InvalidSettings, exitCode);
        Assert.Contains(expected, output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Restores_a_snapshot_in_the_native_backup_format()
    {
        await using (var source = await LocalCluster.StartAsync(1))
        {
            await Etcdctl.RunAsync(source.Endpoints, "put", "a", "1");
            using var call = new Archive.ArchiveClient(source.GetChannel(source.Members[0])).Snapshot(new());
            await foreach (var part in call.ResponseStream.ReadAllAsync(Stop))
                await File.AppendAllBytesAsync(Snapshot, part.Chunk.Memory, Stop);
        }

        await using var cluster = await StartRestoredAsync(1);

        Assert.Equal("a\n1\n", await Etcdctl.RunAsync(cluster.Endpoints, "get", "a"));
    }

    [Fact]
    public async Task The_help_text_includes_the_program_name() =>
        Assert.Contains("raft-server snapshot [", (await ServerCommand.RunAsync("snapshot", "--help")).Output, StringComparison.Ordinal);

    [Fact]
    [Trait("Needs", "programs")]
    public async Task The_snapshot_status_matches_the_source_member()
    {
        uint hash;
        await using (var cluster = await LocalCluster.StartAsync(1))
        {
            await Etcdctl.RunAsync(cluster.Endpoints, "put", "a", "1");
            await Etcdctl.RunAsync(cluster.Endpoints, "put", "a", "2");
            await Etcdctl.RunAsync(cluster.Endpoints, "put", "b", "1");
            await Etcdctl.RunAsync(cluster.Endpoints, "snapshot", "save", Snapshot);
            hash = (await new Maintenance.MaintenanceClient(cluster.GetChannel(cluster.Members[0])).HashKVAsync(new())).Hash;
        }

        using var json = JsonDocument.Parse(await StatusAsync("-w", "json"));
        Assert.Equal(
            (hash, 4, 2, new FileInfo(Snapshot).Length),
            (json.RootElement.GetProperty("hash").GetUInt32(), json.RootElement.GetProperty("revision").GetInt64(),
                json.RootElement.GetProperty("totalKey").GetInt64(), json.RootElement.GetProperty("totalSize").GetInt64()));
        Assert.StartsWith($"{hash:x8}, 4, 2, ", await StatusAsync(), StringComparison.Ordinal);
        Assert.Contains($"| {hash:x8} |        4 |          2 |", await StatusAsync("--write-out=table"), StringComparison.Ordinal);

        async Task<string> StatusAsync(params string[] arguments)
        {
            var (exitCode, output) = await ServerCommand.RunAsync(["snapshot", "status", Snapshot, .. arguments]);
            Assert.True(exitCode == 0, output);
            return output;
        }
    }

    /// <summary>Saves a snapshot of a three-member cluster with many keys and their history, a lease, a session and users.</summary>
    private async Task<Saved> SaveClusterAsync()
    {
        await using var cluster = await LocalCluster.StartAsync(3, "--bcrypt-cost=4");
        var channel = cluster.GetChannel(cluster.Members[0]);
        var (kv, auth) = (new KV.KVClient(channel), new Auth.AuthClient(channel));
        for (var round = 0; round < 2; round++)
        {
            await Task.WhenAll(Enumerable.Range(0, Keys).Select(key => kv.PutAsync(new() { Key = Bytes($"k{key}") }).ResponseAsync));
        }

        var lease = (await new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = 600 })).ID;
        await kv.PutAsync(new() { Key = Bytes("leased"), Lease = lease });
        await auth.UserAddAsync(new() { Name = "root", Password = "root" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.RoleAddAsync(new() { Name = "app" });
        await auth.RoleGrantPermissionAsync(new()
        {
            Name = "app",
            Perm = new() { PermType = Permission.Types.Type.Readwrite, Key = Bytes("app/"), RangeEnd = Bytes("app0") },
        });
        await auth.UserAddAsync(new() { Name = "alice", Password = "pw" });
        await auth.UserGrantRoleAsync(new() { User = "alice", Role = "app" });
        await auth.AuthEnableAsync(new());
        var root = new Metadata { { "token", (await auth.AuthenticateAsync(new() { Name = "root", Password = "root" })).Token } };
        var session = (await new Sessions.SessionsClient(channel).OpenAsync(new() { TtlMs = 600_000 }, root)).Session;
        var once = await kv.PutAsync(new() { Key = Bytes("once") }, [.. root, .. InSession(session)]);
        await Etcdctl.RunAsync(cluster.Members[0].ClientUrl, "--user", "root:root", "snapshot", "save", Snapshot);
        return new(once.Header.ClusterId, once.Header.MemberId, once.Header.Revision, lease, session);
    }

    /// <summary>Saves a snapshot of a single member with one key at revision 3.</summary>
    private async Task SaveAsync(string value = "2")
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        await Etcdctl.RunAsync(cluster.Endpoints, "put", "a", "1");
        await Etcdctl.RunAsync(cluster.Endpoints, "put", "a", value);
        await Etcdctl.RunAsync(cluster.Endpoints, "snapshot", "save", Snapshot);
    }

    private async Task<(int ExitCode, string Output)> RestoreAsync(params string[] settings) =>
        await ServerCommand.RunAsync(["snapshot", "restore", Snapshot, $"--data-dir={Target}", .. settings]);

    /// <summary>Restores all members of a cluster from the snapshot and starts them.</summary>
    private async Task<LocalCluster> StartRestoredAsync(int size, params string[] further)
    {
        var cluster = new LocalCluster(ServerProgram.Raft.With("--bcrypt-cost=4"), size);
        foreach (var member in cluster.Members)
        {
            var (exitCode, output) = await ServerCommand.RunAsync(
            [
                "snapshot", "restore", Snapshot, $"--data-dir={member.DataDirectory}", $"--name={member.Name}",
                $"--initial-advertise-peer-urls={member.PeerUrl}",
                $"--initial-cluster={string.Join(',', cluster.Members.Select(other => $"{other.Name}={other.PeerUrl}"))}", .. further,
            ]);
            Assert.True(exitCode == 0, output);
            Assert.Contains($"{cluster.Members[0].Name} ({cluster.Members[0].PeerUrl})", output, StringComparison.Ordinal);
        }

        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        return cluster;
    }

    private static async Task<string> IdOfAsync(LocalMember member, string name)
    {
        var list = await Etcdctl.RunAsync(member.ClientUrl, "member", "list");
        return list.Split('\n')
            .Single(line => line.Split(", ") is [_, _, var found, _, _, _] && (found == name || found.Length == 0)).Split(',')[0];
    }

    private static async Task AssertRejectedAsync(StatusCode code, string expected, Task call)
    {
        var rejection = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal((code, expected), (rejection.StatusCode, rejection.Status.Detail));
    }

    private static Metadata InSession(ulong session) => new() { { "raft-session", $"{session}" }, { "raft-sequence", "1" } };

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private sealed record Saved(ulong ClusterId, ulong MemberId, long Revision, long Lease, ulong Session);
}
