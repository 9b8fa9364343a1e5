// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Services;

/// <summary>Tests authentication and authorization with real members.</summary>
public sealed class AuthTests
{
    [Fact]
    [Trait("Needs", "programs")]
    public async Task Etcdctl_manages_users_and_roles_that_the_server_enforces()
    {
        await using var cluster = await LocalCluster.StartAsync(3, "--bcrypt-cost=4");
        var endpoints = cluster.Endpoints;
        string[] root = ["--user", "root:secret"];
        await Etcdctl.RunAsync(endpoints, "user", "add", "root:secret");
        await Etcdctl.RunAsync(endpoints, "user", "grant-role", "root", "root");
        Assert.Contains("Authentication Enabled", await Etcdctl.RunAsync(endpoints, "auth", "enable"), StringComparison.Ordinal);

        await Etcdctl.RunAsync(endpoints, [.. root, "role", "add", "app"]);
        await Etcdctl.RunAsync(endpoints, [.. root, "role", "grant-permission", "app", "readwrite", "app/", "--prefix"]);
        await Etcdctl.RunAsync(endpoints, [.. root, "role", "grant-permission", "app", "read", "shared"]);
        await Etcdctl.RunAsync(endpoints, [.. root, "user", "add", "alice:pw"]);
        await Etcdctl.RunAsync(endpoints, [.. root, "user", "grant-role", "alice", "app"]);
        Assert.Contains("app", await Etcdctl.RunAsync(endpoints, [.. root, "user", "get", "alice"]), StringComparison.Ordinal);
        Assert.Contains(
            "[app/, app0) (prefix app/)", await Etcdctl.RunAsync(endpoints, [.. root, "role", "get", "app"]), StringComparison.Ordinal);
        Assert.Equal("alice\nroot\n", await Etcdctl.RunAsync(endpoints, [.. root, "user", "list"]));

        string[] alice = ["--user", "alice:pw"];
        await Etcdctl.RunAsync(endpoints, [.. root, "put", "shared", "1"]);
        await Etcdctl.RunAsync(endpoints, [.. alice, "put", "app/a", "1"]);
        Assert.Equal("app/a\n1\n", await Etcdctl.RunAsync(endpoints, [.. alice, "get", "--prefix", "app/"]));
        Assert.Equal("shared\n1\n", await Etcdctl.RunAsync(endpoints, [.. alice, "get", "shared"]));
        await DeniedAsync("permission denied", [.. alice, "put", "shared", "2"]);
        await DeniedAsync("permission denied", [.. alice, "get", "--prefix", ""]);
        await DeniedAsync("permission denied", [.. alice, "user", "list"]);
        await DeniedAsync("permission denied", [.. alice, "member", "add", "x", "--peer-urls=http://127.0.0.1:1"]);
        await DeniedAsync("user name is empty", ["get", "shared"]);
        await DeniedAsync("authentication failed, invalid user ID or password", ["--user", "alice:wrong", "get", "shared"]);
        await DeniedAsync("authentication failed, invalid user ID or password", ["--user", "nobody:pw", "get", "shared"]);

        await Etcdctl.RunAsync(endpoints, [.. root, "auth", "disable"]);
        Assert.Equal("shared\n1\n", await Etcdctl.RunAsync(endpoints, "get", "shared"));

        async Task DeniedAsync(string text, string[] arguments)
        {
            var (exitCode, output) = await Etcdctl.TryAsync(endpoints, arguments);
            Assert.NotEqual(0, exitCode);
            Assert.Contains(text, output, StringComparison.Ordinal);
        }
    }

    /// <summary>Since version 3.5, etcdctl lists the alarms as part of the health check.</summary>
    [Fact]
    [Trait("Needs", "programs")]
    public async Task A_user_without_the_root_role_can_check_the_health_of_an_endpoint()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--bcrypt-cost=4");
        var member = cluster.Members[0];
        await GetAuth(cluster, member).UserAddAsync(new() { Name = "alice", Password = "pw" });
        await EnableAsync(cluster, member);

        var output = await Etcdctl.RunRecentAsync(cluster.Endpoints, "--user=alice:pw", "endpoint", "health");

        Assert.Contains("is healthy", output, StringComparison.Ordinal);
        await AssertRejectedAsync(
            StatusCode.InvalidArgument, "etcdserver: user name is empty",
            new Maintenance.MaintenanceClient(cluster.GetChannel(member)).AlarmAsync(new()).ResponseAsync);
    }

    [Fact]
    public async Task Each_member_accepts_a_simple_token_and_enforces_the_permissions_of_its_user()
    {
        await using var cluster = await LocalCluster.StartAsync(3, "--bcrypt-cost=4");
        await AddAliceAsync(cluster);
        var alice = await TokenAsync(cluster, cluster.Members[0], "alice", "pw");
        foreach (var member in cluster.Members)
        {
            await GetKv(cluster, member).PutAsync(Put("a"), alice);
            Assert.Equal(1, (await GetKv(cluster, member).RangeAsync(new() { Key = Bytes("a") }, alice)).Count);
            Assert.Equal(
                1,
                (await GetKv(cluster, member).RangeAsync(
                    new() { Key = Bytes("a"), Serializable = true }, new Metadata { { "authorization", alice[0].Value } })).Count);
            await AssertRejectedAsync(
                StatusCode.PermissionDenied, "etcdserver: permission denied",
                GetKv(cluster, member).PutAsync(Put("b"), alice).ResponseAsync);
            await AssertRejectedAsync(
                StatusCode.PermissionDenied, "etcdserver: permission denied",
                GetKv(cluster, member).RangeAsync(new() { Key = Bytes("b") }, alice).ResponseAsync);
            await AssertRejectedAsync(
                StatusCode.Unauthenticated, "etcdserver: invalid auth token",
                GetKv(cluster, member).PutAsync(Put("a"), new Metadata { { "token", "made.1" } }).ResponseAsync);
            await AssertRejectedAsync(
                StatusCode.InvalidArgument, "etcdserver: user name is empty", GetKv(cluster, member).PutAsync(Put("a")).ResponseAsync);
        }
    }

    [Fact]
    public async Task A_password_change_invalidates_the_simple_tokens_of_the_user_on_all_members()
    {
        await using var cluster = await LocalCluster.StartAsync(3, "--bcrypt-cost=4");
        var (one, two) = (cluster.Members[0], cluster.Members[1]);
        var root = await AddAliceAsync(cluster);
        var alice = await TokenAsync(cluster, one, "alice", "pw");

        await GetAuth(cluster, two).UserChangePasswordAsync(new() { Name = "alice", Password = "new" }, root);

        foreach (var member in cluster.Members)
        {
            await AssertRejectedAsync(
                StatusCode.Unauthenticated, "etcdserver: invalid auth token",
                GetKv(cluster, member).RangeAsync(new() { Key = Bytes("a") }, alice).ResponseAsync);
        }

        await AssertRejectedAsync(
            StatusCode.InvalidArgument, "etcdserver: authentication failed, invalid user ID or password",
            GetAuth(cluster, one).AuthenticateAsync(new() { Name = "alice", Password = "pw" }).ResponseAsync);
        await TokenAsync(cluster, one, "alice", "new");
    }

    [Fact]
    public async Task Users_and_roles_survive_a_restart_of_all_members()
    {
        await using var cluster = await LocalCluster.StartAsync(3, "--bcrypt-cost=4");
        var (one, two) = (cluster.Members[0], cluster.Members[1]);
        await AddAliceAsync(cluster);
        var alice = await TokenAsync(cluster, one, "alice", "pw");
        await GetKv(cluster, one).PutAsync(Put("a"), alice);

        foreach (var member in cluster.Members)
        {
            await member.Process!.KillAsync();
        }

        foreach (var member in cluster.Members)
        {
            cluster.Start(member);
        }

        await cluster.WaitUntilReadyAsync();
        await AssertRejectedAsync(
            StatusCode.InvalidArgument, "etcdserver: user name is empty",
            GetKv(cluster, two).RangeAsync(new() { Key = Bytes("a") }).ResponseAsync);
        alice = await TokenAsync(cluster, two, "alice", "pw");
        Assert.Equal(1, (await GetKv(cluster, one).RangeAsync(new() { Key = Bytes("a") }, alice)).Count);
    }

    [Fact]
    public async Task Neither_the_disk_nor_the_log_contains_passwords_or_tokens()
    {
        const string Password = "correct-horse-battery-staple";
        await using var cluster = await LocalCluster.StartAsync(1, "--bcrypt-cost=4");
        var member = cluster.Members[0];
        await GetAuth(cluster, member).UserAddAsync(new() { Name = "alice", Password = "first" });
        await GetAuth(cluster, member).UserChangePasswordAsync(new() { Name = "alice", Password = Password });
        await EnableAsync(cluster, member);
        var token = (await TokenAsync(cluster, member, "alice", Password))[0].Value;
        await member.Process!.TerminateAsync();

        foreach (var file in Directory.EnumerateFiles(member.DataDirectory, "*", SearchOption.AllDirectories))
        {
            var bytes = await File.ReadAllBytesAsync(file);
            foreach (var secret in new[] { Password, token })
            {
                Assert.True(bytes.AsSpan().IndexOf(System.Text.Encoding.UTF8.GetBytes(secret)) < 0, file);
            }
        }

        Assert.DoesNotContain(Password, member.Process.Output, StringComparison.Ordinal);
        Assert.DoesNotContain(token, member.Process.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_root_can_manage_the_cluster()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--bcrypt-cost=4");
        var member = cluster.Members[0];
        var auth = GetAuth(cluster, member);
        await AssertRejectedAsync(
            StatusCode.FailedPrecondition, "etcdserver: authentication is not enabled",
            auth.AuthenticateAsync(new() { Name = "root", Password = "root" }).ResponseAsync);
        Assert.False((await auth.AuthStatusAsync(new())).Enabled);
        var root = await EnableAsync(cluster, member);
        await auth.UserAddAsync(new() { Name = "alice", Password = "pw" }, root);
        await auth.RoleAddAsync(new() { Name = "app" }, root);
        await auth.UserGrantRoleAsync(new() { User = "alice", Role = "app" }, root);
        await auth.UserAddAsync(new() { Name = "machine", Options = new() { NoPassword = true } }, root);
        var alice = await TokenAsync(cluster, member, "alice", "pw");
        var (clusterClient, maintenance) =
            (new Cluster.ClusterClient(cluster.GetChannel(member)), new Maintenance.MaintenanceClient(cluster.GetChannel(member)));

        Func<Metadata?, Task>[] forRoot =
        [
            caller => auth.UserListAsync(new(), caller).ResponseAsync,
            caller => auth.UserGetAsync(new() { Name = "root" }, caller).ResponseAsync,
            caller => auth.RoleListAsync(new(), caller).ResponseAsync,
            caller => maintenance.HashKVAsync(new(), caller).ResponseAsync,
            caller => maintenance.AlarmAsync(new() { Action = AlarmRequest.Types.AlarmAction.Deactivate }, caller).ResponseAsync,
            caller => maintenance.DefragmentAsync(new(), caller).ResponseAsync,
            caller => maintenance.DowngradeAsync(new() { Version = "3.4.0" }, caller).ResponseAsync,
            caller => maintenance.Snapshot(new(), caller).ResponseStream.MoveNext(),
            caller => clusterClient.MemberUpdateAsync(new() { ID = MemberId(), PeerURLs = { member.PeerUrl } }, caller).ResponseAsync,
            caller => GetKv(cluster, member).CompactAsync(new() { Revision = 1 }, caller).ResponseAsync,
        ];
        foreach (var call in forRoot)
        {
            await AssertRejectedAsync(StatusCode.InvalidArgument, "etcdserver: user name is empty", call(null));
            await AssertRejectedAsync(StatusCode.PermissionDenied, "etcdserver: permission denied", call(alice));
            await call(root);
        }

        Assert.Equal(["app"], (await auth.UserGetAsync(new() { Name = "alice" }, alice)).Roles);
        Assert.Empty((await auth.RoleGetAsync(new() { Role = "app" }, alice)).Perm);
        Assert.True((await auth.AuthStatusAsync(new())).Enabled);
        Assert.True((await auth.AuthStatusAsync(new(), alice)).Enabled);
        await AssertRejectedAsync(
            StatusCode.Unauthenticated, "etcdserver: invalid auth token",
            auth.AuthStatusAsync(new(), new Metadata { { "token", "unknown.7" } }).ResponseAsync);
        // Clients read the version before they log in.
        Assert.NotEmpty((await maintenance.StatusAsync(new())).Version);
        Assert.Single((await clusterClient.MemberListAsync(new(), alice)).Members);
        await AssertRejectedAsync(
            StatusCode.InvalidArgument, "etcdserver: user name is empty", clusterClient.MemberListAsync(new()).ResponseAsync);
        await AssertRejectedAsync(
            StatusCode.Unknown, "auth: authentication failed, password was given for no password user",
            auth.AuthenticateAsync(new() { Name = "machine", Password = "" }).ResponseAsync);

        ulong MemberId() => clusterClient.MemberList(new(), root).Members.Single().ID;
    }

    [Fact]
    public async Task Rejects_a_session_owned_by_another_user()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--bcrypt-cost=4");
        var member = cluster.Members[0];
        var root = await EnableAsync(cluster, member);
        await GetAuth(cluster, member).UserAddAsync(new() { Name = "other", Password = "pw" }, root);
        await GetAuth(cluster, member).UserGrantRoleAsync(new() { User = "other", Role = "root" }, root);
        var other = await TokenAsync(cluster, member, "other", "pw");
        var session = (await new Sessions.SessionsClient(cluster.GetChannel(member)).OpenAsync(new(), root)).Session;
        Metadata Stamped(Metadata caller) => [.. caller, new("raft-session", $"{session}"), new("raft-sequence", "1")];

        var first = await GetKv(cluster, member).PutAsync(Put("a"), Stamped(root));
        Assert.Equal(first, await GetKv(cluster, member).PutAsync(Put("a"), Stamped(root)));
        await AssertRejectedAsync(
            StatusCode.PermissionDenied, "etcdserver: permission denied",
            GetKv(cluster, member).PutAsync(Put("a"), Stamped(other)).ResponseAsync);
    }

    [Fact]
    public async Task Watches_and_leases_require_permissions()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--bcrypt-cost=4");
        var member = cluster.Members[0];
        var auth = GetAuth(cluster, member);
        var root = await EnableAsync(cluster, member);
        await auth.RoleAddAsync(new() { Name = "app" }, root);
        await auth.RoleGrantPermissionAsync(
            new() { Name = "app", Perm = new() { PermType = Permission.Types.Type.Readwrite, Key = Bytes("a") } }, root);
        await auth.UserAddAsync(new() { Name = "alice", Password = "pw" }, root);
        await auth.UserGrantRoleAsync(new() { User = "alice", Role = "app" }, root);
        var alice = await TokenAsync(cluster, member, "alice", "pw");
        var leases = new Lease.LeaseClient(cluster.GetChannel(member));

        await AssertRejectedAsync(
            StatusCode.InvalidArgument, "etcdserver: user name is empty", leases.LeaseGrantAsync(new() { TTL = 60 }).ResponseAsync);
        var lease = (await leases.LeaseGrantAsync(new() { TTL = 60 }, alice)).ID;
        await GetKv(cluster, member).PutAsync(new() { Key = Bytes("b"), Lease = lease }, root);
        await AssertRejectedAsync(
            StatusCode.PermissionDenied, "etcdserver: permission denied",
            GetKv(cluster, member).PutAsync(new() { Key = Bytes("a"), Lease = lease }, alice).ResponseAsync);
        await AssertRejectedAsync(
            StatusCode.PermissionDenied, "etcdserver: permission denied",
            leases.LeaseRevokeAsync(new() { ID = lease }, alice).ResponseAsync);
        await AssertRejectedAsync(
            StatusCode.PermissionDenied, "etcdserver: permission denied",
            leases.LeaseTimeToLiveAsync(new() { ID = lease, Keys = true }, alice).ResponseAsync);
        await AssertRejectedAsync(
            StatusCode.PermissionDenied, "etcdserver: permission denied", leases.LeaseLeasesAsync(new(), alice).ResponseAsync);
        Assert.Equal(lease, (await leases.LeaseTimeToLiveAsync(new() { ID = lease }, alice)).ID);
        using var watch = new Watch.WatchClient(cluster.GetChannel(member)).Watch(alice);
        Assert.Equal(
            (-1, "rpc error: code = PermissionDenied desc = etcdserver: permission denied"),
            await CreateAsync(new() { Key = Bytes("a"), RangeEnd = Bytes("\0") }));
        Assert.Equal((0, ""), await CreateAsync(new() { Key = Bytes("a") }));
        await GetKv(cluster, member).PutAsync(Put("a"), alice);
        Assert.True(await watch.ResponseStream.MoveNext());
        Assert.Single(watch.ResponseStream.Current.Events);

        async Task<(long Id, string Reason)> CreateAsync(WatchCreateRequest request)
        {
            await watch.RequestStream.WriteAsync(new() { CreateRequest = request });
            Assert.True(await watch.ResponseStream.MoveNext());
            Assert.True(watch.ResponseStream.Current.Created);
            return (watch.ResponseStream.Current.WatchId, watch.ResponseStream.Current.CancelReason);
        }
    }

    [Fact]
    public async Task The_gateway_reads_the_token_from_the_Authorization_header()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--bcrypt-cost=4");
        var member = cluster.Members[0];
        await EnableAsync(cluster, member);
        using var http = new HttpClient { BaseAddress = new Uri(member.ClientUrl) };

        Assert.Contains("user name is empty", await PostAsync("/v3/kv/range", """{"key":"YQ=="}"""), StringComparison.Ordinal);
        Assert.Contains(
            "invalid user ID or password", await PostAsync("/v3/auth/authenticate", """{"name":"root","password":"?"}"""),
            StringComparison.Ordinal);
        using var response = System.Text.Json.JsonDocument.Parse(
            await PostAsync("/v3/auth/authenticate", """{"name":"root","password":"root"}"""));
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", response.RootElement.GetProperty("token").GetString());
        Assert.Contains("revision", await PostAsync("/v3/kv/put", """{"key":"YQ==","value":"MQ=="}"""), StringComparison.Ordinal);
        Assert.Contains("\"value\":\"MQ==\"", await PostAsync("/v3/kv/range", """{"key":"YQ=="}"""), StringComparison.Ordinal);
        http.DefaultRequestHeaders.Clear();
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", "made.1");
        Assert.Contains("invalid auth token", await PostAsync("/v3/kv/range", """{"key":"YQ=="}"""), StringComparison.Ordinal);

        async Task<string> PostAsync(string path, string json)
        {
            using var content = new StringContent(json, System.Text.Encoding.UTF8, "application/json");
            using var response = await http.PostAsync(new Uri(path, UriKind.Relative), content);
            return await response.Content.ReadAsStringAsync();
        }
    }

    [Fact]
    public async Task Changes_of_other_users_fail_no_login_and_no_request()
    {
        await using var cluster = await LocalCluster.StartAsync(3, "--bcrypt-cost=4");
        await cluster.WaitForLatestVersionAsync();
        var root = await AddAliceAsync(cluster);
        var provisioning = Parallel.ForAsync(0, 200, async (number, stop) =>
            await GetAuth(cluster, cluster.Members[number % 3]).RoleAddAsync(new() { Name = $"{number}" }, root, cancellationToken: stop));

        do
        {
            var alice = await TokenAsync(cluster, cluster.Members[1], "alice", "pw");
            await Task.WhenAll(cluster.Members.Select(member => GetKv(cluster, member).PutAsync(Put("a"), alice).ResponseAsync));
        }
        while (!provisioning.IsCompleted);

        await provisioning;
        Assert.Equal(201, (await GetAuth(cluster, cluster.Members[0]).RoleListAsync(new(), root)).Roles.Count);
    }

    [Fact]
    public async Task A_signed_token_of_a_former_password_administers_nothing_while_the_version_is_held()
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft, 1);
        var (member, file) = (cluster.Members[0], Path.Combine(cluster.Folder, "secret"));
        await File.WriteAllTextAsync(file, RandomNumberGenerator.GetHexString(64));
        cluster.Start(member, "new", "--bcrypt-cost=4", "--hold-cluster-version", $"--auth-token=jwt,sign-method=HS256,priv-key={file}");
        await cluster.WaitUntilReadyAsync();
        var (root, auth) = (await EnableAsync(cluster, member), GetAuth(cluster, member));

        await auth.RoleAddAsync(new() { Name = "app" }, root);
        await auth.UserChangePasswordAsync(new() { Name = "root", Password = "new" }, root);

        await AssertRejectedAsync(
            StatusCode.InvalidArgument, "etcdserver: revision of auth store is old", auth.UserListAsync(new(), root).ResponseAsync);
    }

    [Fact]
    public async Task A_connection_counts_for_the_user_who_has_logged_in_on_it()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--bcrypt-cost=4");
        var member = cluster.Members[0];
        await GetAuth(cluster, member).UserAddAsync(new() { Name = "alice", Password = "pw" });
        var root = await EnableAsync(cluster, member);
        using var http = new HttpClient();
        using var content = new StringContent("""{"name":"alice","password":"pw"}""");

        using var login = await http.PostAsync(new Uri(member.ClientUrl + "/v3/auth/authenticate"), content);

        var load = await new Tenants.TenantsClient(cluster.GetChannel(member)).LoadAsync(new(), root);
        Assert.Equal(1, load.Holdings.Single(static holding => holding.User == "alice").Connections);
    }

    [Fact]
    public async Task Signed_tokens_are_valid_until_their_password_changes()
    {
        using var key = RSA.Create(2048);
        await using var cluster = new LocalCluster(ServerProgram.Raft, 3);
        var file = Path.Combine(cluster.Folder, "key.pem");
        await File.WriteAllLinesAsync(file, [key.ExportPkcs8PrivateKeyPem(), key.ExportSubjectPublicKeyInfoPem()]); // etcd accepts both
        var flags = new[] { "--bcrypt-cost=4", $"--auth-token=jwt,sign-method=RS256,priv-key={file},pub-key={file},ttl=10m" };
        cluster.Members.ForEach(member => cluster.Start(member, options: flags));
        await cluster.WaitUntilReadyAsync();
        await cluster.WaitForLatestVersionAsync();
        var member = cluster.Members[0];
        var root = await EnableAsync(cluster, member);
        await GetKv(cluster, cluster.Members[1]).PutAsync(Put("a"), root);
        await AssertRejectedAsync(
            StatusCode.Unauthenticated, "etcdserver: invalid auth token",
            GetKv(cluster, member).PutAsync(Put("a"), new Metadata { { "token", root[0].Value + "x" } }).ResponseAsync);

        await member.Process!.KillAsync();
        cluster.Start(member, options: flags);
        await cluster.WaitUntilReadyAsync();
        await GetKv(cluster, member).PutAsync(Put("a"), root);

        await GetAuth(cluster, member).UserAddAsync(new() { Name = "alice", Password = "pw" }, root);
        await GetKv(cluster, member).PutAsync(Put("a"), root);
        await GetAuth(cluster, member).UserChangePasswordAsync(new() { Name = "root", Password = "new" }, root);
        await AssertRejectedAsync(
            StatusCode.InvalidArgument, "etcdserver: revision of auth store is old",
            GetKv(cluster, member).PutAsync(Put("a"), root).ResponseAsync);
        root = await TokenAsync(cluster, member, "root", "new");
        await GetKv(cluster, member).PutAsync(Put("a"), root);
    }

    [Theory]
    [InlineData("--auth-token=magic", "expected simple or jwt")]
    [InlineData("--auth-token=jwt", "invalid sign-method")]
    [InlineData("--auth-token=jwt,sign-method=RS256", "priv-key is required")]
    [InlineData("--auth-token=jwt,sign-method=HS256,priv-key=/nowhere", "'/nowhere' does not exist")]
    [InlineData("--auth-token=jwt,sign-method=RS256,priv-key=/etc/hostname,ttl=soon", "invalid ttl")]
    [InlineData("--bcrypt-cost=40", "expected 4 to 31")]
    public async Task Rejects_invalid_settings(string flag, string expected)
    {
        var (exitCode, output) = await ServerCommand.RunAsync(flag);
        Assert.Equal(ServerCommand.InvalidSettings, exitCode);
        Assert.Contains(expected, output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Does_not_start_with_keys_that_cannot_sign_tokens()
    {
        var (exitCode, output) = await ServerCommand.RunAsync("--auth-token=jwt,sign-method=RS256,priv-key=/etc/hostname");
        Assert.Equal(ServerCommand.Failed, exitCode);
        Assert.Contains("cannot use the keys of --auth-token with RS256", output, StringComparison.Ordinal);
    }

    /// <summary>A proposed request could bypass the key limit if the user gained permission before the entry was applied.</summary>
    [Fact]
    public async Task A_range_deletion_without_permission_is_not_proposed()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--bcrypt-cost=4");
        var member = cluster.Members[0];
        await GetAuth(cluster, member).UserAddAsync(new() { Name = "alice", Password = "pw" });
        await EnableAsync(cluster, member);
        var alice = await TokenAsync(cluster, member, "alice", "pw");
        var (kv, maintenance) = (GetKv(cluster, member), new Maintenance.MaintenanceClient(cluster.GetChannel(member)));
        var request = new DeleteRangeRequest { Key = Bytes("a"), RangeEnd = Bytes("z") };
        var before = (await maintenance.StatusAsync(new())).RaftIndex;

        for (var i = 0; i < 10; i++)
        {
            await AssertRejectedAsync(
                StatusCode.PermissionDenied, "etcdserver: permission denied", kv.DeleteRangeAsync(request, alice).ResponseAsync);
            await AssertRejectedAsync(
                StatusCode.InvalidArgument, "etcdserver: user name is empty", kv.DeleteRangeAsync(request).ResponseAsync);
        }

        // Background tasks can add a few entries.
        Assert.InRange((await maintenance.StatusAsync(new())).RaftIndex, before, before + 5);
    }

    /// <summary>
    /// Enables authentication, and permits the new user alice to read and write the keys from a to b. Returns the root user's token.
    /// </summary>
    private static async Task<Metadata> AddAliceAsync(LocalCluster cluster)
    {
        var root = await EnableAsync(cluster, cluster.Members[0]);
        var auth = GetAuth(cluster, cluster.Members[1]);
        await auth.UserAddAsync(new() { Name = "alice", Password = "pw" }, root);
        await auth.RoleAddAsync(new() { Name = "app" }, root);
        await auth.RoleGrantPermissionAsync(
            new() { Name = "app", Perm = new() { PermType = Permission.Types.Type.Readwrite, Key = Bytes("a"), RangeEnd = Bytes("b") } },
            root);
        await auth.UserGrantRoleAsync(new() { User = "alice", Role = "app" }, root);
        return root;
    }

    /// <summary>Adds the root user, enables authentication and returns that user's token.</summary>
    private static async Task<Metadata> EnableAsync(LocalCluster cluster, LocalMember member)
    {
        var auth = GetAuth(cluster, member);
        await auth.UserAddAsync(new() { Name = "root", Password = "root" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
        return await TokenAsync(cluster, member, "root", "root");
    }

    private static async Task<Metadata> TokenAsync(LocalCluster cluster, LocalMember member, string name, string password) =>
        new() { { "token", (await GetAuth(cluster, member).AuthenticateAsync(new() { Name = name, Password = password })).Token } };

    private static async Task AssertRejectedAsync(StatusCode code, string text, Task call)
    {
        var error = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal((code, text), (error.StatusCode, error.Status.Detail));
    }

    private static Auth.AuthClient GetAuth(LocalCluster cluster, LocalMember member) => new(cluster.GetChannel(member));

    private static KV.KVClient GetKv(LocalCluster cluster, LocalMember member) => new(cluster.GetChannel(member));

    private static PutRequest Put(string key) => new() { Key = Bytes(key), Value = Bytes("1") };

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);
}
