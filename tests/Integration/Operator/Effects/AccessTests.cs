// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Effects.Access;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Effects.Members;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Access;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Operator.Effects.Tests;

/// <summary>Applies users and roles to a real server.</summary>
public sealed class AccessTests : IAsyncLifetime
{
    private const string Self = "store-client-tls";

    private readonly RaftCluster _cluster = new() { Metadata = Named("store"), Spec = { Auth = new() { Enabled = true } } };
    private readonly CertificateFactory.Pair _authority = IssuedSecrets.NewAuthority("clients");
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-access-");
    private readonly int _port = FreePort.Take();
    private readonly Dictionary<string, string> _passwords = [];
    private readonly RaftUser _user = new() { Metadata = Named("app"), Spec = { Roles = ["writers"] } };
    private readonly RaftRole _role =
        new() { Metadata = Named("writers"), Spec = { Permissions = [new() { Prefix = "a/", Access = "ReadWrite" }] } };
    private ConfirmedPasswords _confirmed = new();
    private IssuedSecrets _secrets = null!;
    private ChildProcess _server = null!;
    private MemberClient _operator = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private static CallOptions Options => new(deadline: DateTime.UtcNow.AddSeconds(30), cancellationToken: Stop);

    private AuthSession Session => new(_operator, _passwords, _confirmed, Stop);

    public async ValueTask InitializeAsync()
    {
        _secrets = new IssuedSecrets(_cluster, _authority, _authority);
        foreach (var (name, content) in _secrets.Server.Data)
            await File.WriteAllBytesAsync($"{_folder}/{name}", content, Stop);
        _server = ChildProcess.Start(ServerProgram.Raft.Path,
        [
            $"--data-dir={_folder}/data", $"--listen-client-urls=https://127.0.0.1:{_port}", "--listen-peer-urls=http://127.0.0.1:0",
            $"--cert-file={_folder}/tls.crt", $"--key-file={_folder}/tls.key", $"--trusted-ca-file={_folder}/ca.crt", "--client-cert-auth",
            "--bcrypt-cost=4",
        ]);
        await Until.TrueAsync("the member is ready", () => _server.Output.Contains("ready to serve", StringComparison.Ordinal));
        _operator = Connect(_secrets.Client);
        await Until.TrueAsync("the cluster version has risen", async () =>
        {
            using var call = _operator.Status.Watch(new() { Once = true }, Options);
            var status = await call.ResponseStream.ReadAllAsync(Stop).SingleAsync(Stop);
            return status.ClusterVersion == status.MaxClusterVersion;
        });
    }

    public async ValueTask DisposeAsync()
    {
        _operator.Dispose();
        await _server.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task An_operator_that_stops_after_each_request_enables_authentication_and_keeps_its_access()
    {
        await ApplyAsync([_user], [_role]);

        Assert.True((await Session.ReadAsync()).IsEnabled);
        using var app = Connect(Issue(DateTimeOffset.UtcNow, existing: null)!);
        await PutAsync(app, "a/1");
        await AssertDeniedAsync(PutAsync(app, "a0"));
    }

    [Fact]
    public async Task Deleting_resources_ends_requests_and_watches_but_keeps_undeclared_users()
    {
        await Session.ExecuteAsync(new AccessStep.AddUser("old"));
        await Session.ExecuteAsync(new AccessStep.AddRole("r"));
        await Session.ExecuteAsync(new AccessStep.GrantRole("old", "r"));
        await ApplyAsync([_user], [_role]);
        using var app = Connect(Issue(DateTimeOffset.UtcNow, existing: null)!);
        using var watch = app.Watches.Watch(Options);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = ByteString.CopyFromUtf8("a/1") } }, Stop);
        await watch.ResponseStream.MoveNext(Stop);

        await ApplyAsync([], []);

        await PutAsync(_operator, "a/1");
        await AssertDeniedAsync(watch.ResponseStream.MoveNext(Stop));
        await AssertDeniedAsync(PutAsync(app, "a/1"));
        var state = await Session.ReadAsync();
        Assert.Equal(["r"], state.Users["old"]);
        Assert.DoesNotContain("writers", state.Roles.Keys);
    }

    [Fact]
    public async Task A_user_can_switch_to_a_password_and_change_it()
    {
        await ApplyAsync([_user], [_role]);
        using var earlier = Connect(Issue(DateTimeOffset.UtcNow, existing: null)!);
        (_user.Spec.Authentication, _passwords["app"]) = (RaftUserSpec.Password, "first");
        await ApplyAsync([_user], [_role]);
        _passwords["app"] = "second";

        await ApplyAsync([_user], [_role]);

        using var app = Connect(Issue(DateTimeOffset.UtcNow, existing: null)!);
        await AssertDeniedAsync(PutAsync(app, "a/1"));
        await AssertDeniedAsync(PutAsync(earlier, "a/1"));
        var token = (await app.Auth.AuthenticateAsync(new() { Name = "app", Password = "second" }, Options)).Token;
        _confirmed = new();
        await ApplyAsync([_user], [_role]); // a new operator must not log the user out
        await app.Keys.PutAsync(new() { Key = ByteString.CopyFromUtf8("a/1") }, Options.WithHeaders(new() { { "token", token } }));
    }

    [Fact]
    public async Task Removing_a_permission_ends_only_the_watches_that_need_it()
    {
        _user.Spec.Permissions = [new() { Prefix = "b/", Access = "Read" }, new() { Prefix = "c/", Access = "Read" }];
        await ApplyAsync([_user], [_role]);
        using var app = Connect(Issue(DateTimeOffset.UtcNow, existing: null)!);
        using var watch = await WatchAsync(app, Options, "b/1", "c/1");

        // The permission for c/ only moves to the other role.
        _user.Spec.Permissions = [];
        _role.Spec.Permissions = [new() { Prefix = "c/", Access = "Read" }];
        await ApplyAsync([_user], [_role]);

        var canceled = await NextAsync(watch);
        Assert.Equal((0, true), (canceled.WatchId, canceled.Canceled));
        Assert.EndsWith("permission denied", canceled.CancelReason, StringComparison.Ordinal);
        await PutAsync(_operator, "b/1");
        await PutAsync(_operator, "c/1");
        Assert.Equal("c/1", Assert.Single((await NextAsync(watch)).Events).Kv.Key.ToStringUtf8());
    }

    [Fact]
    public async Task A_client_that_lags_receives_no_event_from_after_the_removal_of_its_permission()
    {
        await ApplyAsync([_user], [_role]);
        using var app = Connect(Issue(DateTimeOffset.UtcNow, existing: null)!);
        using var watch = await WatchAsync(app, Options, "a/1");
        var large = new PutRequest { Key = ByteString.CopyFromUtf8("a/1"), Value = ByteString.CopyFrom(new byte[1 << 20]) };
        for (var count = 0; count < 4; count++)
            await _operator.Keys.PutAsync(large, Options);

        await ApplyAsync([_user], []);
        await PutAsync(_operator, "a/1");

        while (await NextAsync(watch) is { Canceled: false } response)
            Assert.All(response.Events, change => Assert.False(change.Kv.Value.IsEmpty));
    }

    [Fact]
    public async Task Changing_a_password_ends_only_the_watches_of_its_user()
    {
        (_user.Spec.Authentication, _passwords["app"]) = (RaftUserSpec.Password, "first");
        await ApplyAsync([_user], [_role]);
        await _operator.Auth.UserAddAsync(new() { Name = "manual", Password = "first" }, Options);
        await Session.ExecuteAsync(new AccessStep.GrantRole("manual", "writers"));
        using var declared = await WatchAsync(_operator, await LogInAsync("app", "first"), "a/1");
        using var manual = await WatchAsync(_operator, await LogInAsync("manual", "first"), "a/1");

        _passwords["app"] = "second";
        await ApplyAsync([_user], [_role]);

        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => NextAsync(declared))).StatusCode);
        await PutAsync(_operator, "a/1");
        Assert.Single((await NextAsync(manual)).Events);
    }

    [Fact]
    public async Task Root_gets_and_loses_a_password_in_a_cluster_that_already_has_authentication()
    {
        await ApplyAsync([], []);
        (_cluster.Spec.Auth!.RootPasswordSecretRef, _passwords["root"]) = (new(), "secret");
        await ApplyAsync([], []);
        await _operator.Auth.UserListAsync(new(), await LogInAsync("root", "secret"));

        _cluster.Spec.Auth.RootPasswordSecretRef = null;
        _passwords.Clear();
        await ApplyAsync([], []);
        await Assert.ThrowsAsync<RpcException>(() => LogInAsync("root", "secret"));
        await Assert.ThrowsAsync<RpcException>(() => LogInAsync("root", ""));
    }

    [Fact]
    public async Task A_hundred_idle_password_users_cost_no_log_entries_but_a_changed_password_is_repaired()
    {
        var users = Enumerable.Range(0, 100).Select(number => new RaftUser { Metadata = Named($"user{number}") }).ToList();
        users.ForEach(user => (user.Spec.Authentication, _passwords[user.Name()]) = (RaftUserSpec.Password, "secret"));
        var desired = new DeclaredAccess(_cluster, users, [], Self).State;
        async Task<ulong> ReconcileAsync()
        {
            foreach (var step in await PlanAsync(desired))
                await Session.ExecuteAsync(step);
            return (await _operator.Maintenance.StatusAsync(new(), Options)).RaftIndex;
        }

        var index = await ReconcileAsync();
        Assert.Empty(await PlanAsync(desired));
        _confirmed = new(); // as after a restart of the operator
        Assert.Equal(index, await ReconcileAsync());
        Assert.Empty(await PlanAsync(desired));

        await _operator.Auth.UserChangePasswordAsync(new() { Name = "user7", Password = "other" }, Options);
        Assert.Equal(index + 2, await ReconcileAsync());
        await LogInAsync("user7", "secret");
    }

    [Fact]
    public async Task A_certificate_does_not_work_for_a_later_resource_with_the_same_name()
    {
        await ApplyAsync([_user], [_role]);
        using var app = Connect(Issue(DateTimeOffset.UtcNow, existing: null)!);
        _user.Metadata.Uid = "later";

        await ApplyAsync([_user], [_role]);

        await AssertDeniedAsync(PutAsync(app, "a/1"));
    }

    [Fact]
    public void A_certificate_is_renewed_after_two_thirds_of_its_lifetime()
    {
        _cluster.Spec.Tls.CertificateDays = 3;
        var now = DateTimeOffset.UtcNow;
        var first = Issue(now, existing: null);

        Assert.Null(Issue(now.AddHours(47), first));
        Assert.InRange(SecretReader.Read(Issue(now.AddHours(49), first)!).Certificate!.NotAfter, now.AddDays(5), now.AddDays(6));
    }

    [Theory]
    [InlineData("app", "Conflict")]
    [InlineData("root", "InvalidName")]
    [InlineData(Self, "InvalidName")]
    public void A_user_cannot_take_a_name_that_is_in_use(string name, string reason)
    {
        var declared = new DeclaredAccess(_cluster, [new() { Metadata = Named("other"), Spec = { Name = name } }, _user], [], Self);

        Assert.Equal(reason, declared.Problems["other"].Reason);
        Assert.Same(_user, Assert.Single(declared.Users).Resource);
    }

    [Theory]
    [InlineData("app", true)]
    [InlineData("another", false)]
    [InlineData(null, false)]
    public void A_Secret_without_an_owner_belongs_only_to_a_user_that_was_restored_with_it(string? annotation, bool belongs)
    {
        var secret = Issue(DateTimeOffset.UtcNow, existing: null)!;
        secret.Metadata.OwnerReferences = null;
        _user.Metadata.Uid = "new";
        _user.SetAnnotation(Labels.Identity, annotation);

        Assert.Equal(belongs, UserSecret.BelongsTo(_user, secret));
    }

    private static V1ObjectMeta Named(string name) => new() { Name = name, NamespaceProperty = "test", Uid = name };

    private static async Task PutAsync(MemberClient client, string key) =>
        await client.Keys.PutAsync(new() { Key = ByteString.CopyFromUtf8(key) }, Options);

    private static async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(
        MemberClient client, CallOptions options, params string[] keys)
    {
        var watch = client.Watches.Watch(options);
        foreach (var key in keys)
        {
            await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = ByteString.CopyFromUtf8(key) } }, Stop);
            Assert.False((await NextAsync(watch)).Canceled);
        }

        return watch;
    }

    private static async Task<WatchResponse> NextAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch)
    {
        Assert.True(await watch.ResponseStream.MoveNext(Stop));
        return watch.ResponseStream.Current;
    }

    private static async Task AssertDeniedAsync(Task request) =>
        Assert.Equal(StatusCode.PermissionDenied, (await Assert.ThrowsAsync<RpcException>(() => request)).StatusCode);

    /// <summary>Executes only the first step of each plan. Reading the state again needs the root role.</summary>
    private async Task ApplyAsync(RaftUser[] users, RaftRole[] roles)
    {
        var desired = new DeclaredAccess(_cluster, users, roles, Self).State;
        for (var steps = 0; await PlanAsync(desired) is [var first, ..] plan; steps++)
        {
            Assert.InRange(steps, 0, 50);

            // After a stop between adding a user and marking it, the operator starts over with that user.
            // It also removes a password again until the marker is gone.
            foreach (var step in plan.Take(first switch { AccessStep.DeleteUser => 4, AccessStep.RemovePassword => 2, _ => 1 }))
                await Session.ExecuteAsync(step);
        }
    }

    private async Task<List<AccessStep>> PlanAsync(AccessState desired) =>
        AccessPlanner.Plan(desired, await Session.ReadAsync(), Self, Session.Unconfirmed);

    private async Task<CallOptions> LogInAsync(string user, string password) => Options.WithHeaders(
        new() { { "token", (await _operator.Auth.AuthenticateAsync(new() { Name = user, Password = password }, Options)).Token } });

    private V1Secret? Issue(DateTimeOffset now, V1Secret? existing)
    {
        var authority = new V1Secret { Metadata = Named("store-ca"), Data = new Dictionary<string, byte[]>() };
        authority.Data["tls.crt"] = System.Text.Encoding.UTF8.GetBytes(_authority.CertificatePem);
        authority.Data["tls.key"] = System.Text.Encoding.UTF8.GetBytes(_authority.KeyPem);
        var name = new DeclaredAccess(_cluster, [_user], [], Self).Users[0].Name;
        return new UserSecret(_cluster, _secrets.Client, authority, now)
            .Build(_user, name, _passwords.GetValueOrDefault("app"), existing, out _);
    }

    private MemberClient Connect(V1Secret secret) =>
        new(ClusterNames.Of(_cluster).Host("store-0"), "127.0.0.1", _port, TlsCredentials.Parse(secret.Data));
}
