// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls.Authentication;
using Raft.Server.Limits;
using static Raft.Server.Tests.Guarantees.MemberCalls;

namespace Raft.Server.Tests.Services;

/// <summary>Playbooks set each user's password on every run.</summary>
public sealed class SamePasswordTests
{
    private const string Root = "root", User = "app", Guest = "guest", Other = "other";

    /// <summary>It has the maximum length, beyond which bcrypt ignores a password.</summary>
    private static readonly string Password = new('p', 72);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("simple", false)]
    [InlineData("simple", true)]
    [InlineData("jwt", false)]
    [InlineData("jwt", true)]
    public async Task Setting_the_current_password_ends_no_token_watch_or_renewal(string tokens, bool isHashed)
    {
        await using var scene = await Scene.StartAsync(tokens);
        var (root, user) = (await scene.LogInAsync(Root), await scene.LogInAsync(User));
        var leases = new Lease.LeaseClient(scene.Channel);
        var lease = await leases.LeaseGrantAsync(new() { TTL = 600 }, user);
        using var renewals = leases.LeaseKeepAlive(user, cancellationToken: Stop);
        using var watch = new Watch.WatchClient(scene.Channel).Watch(user, cancellationToken: Stop);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Bytes("a") } }, Stop);
        Assert.True(await watch.ResponseStream.MoveNext(Stop));
        var before = await scene.Auth.AuthStatusAsync(new(), root);
        var hash = await scene.ReadHashAsync(User);

        await scene.Auth.UserChangePasswordAsync(
            isHashed ? new() { Name = User, HashedPassword = hash } : new() { Name = User, Password = Password }, root);

        await new KV.KVClient(scene.Channel).PutAsync(new() { Key = Bytes("a") }, user);
        Assert.True(await watch.ResponseStream.MoveNext(Stop));
        Assert.Single(watch.ResponseStream.Current.Events);
        await renewals.RequestStream.WriteAsync(new() { ID = lease.ID }, Stop);
        Assert.True(await renewals.ResponseStream.MoveNext(Stop));
        Assert.Equal(600, renewals.ResponseStream.Current.TTL);
        Assert.Equal(before.AuthRevision, (await scene.Auth.AuthStatusAsync(new(), root)).AuthRevision);
    }

    [Fact]
    public async Task A_hash_sets_the_password_as_in_etcd()
    {
        await using var scene = await Scene.StartAsync();
        var root = await scene.LogInAsync(Root);
        await scene.Auth.UserAddAsync(new() { Name = Other, Password = Other }, root);

        await scene.Auth.UserChangePasswordAsync(new() { Name = User, HashedPassword = await scene.ReadHashAsync(Other) }, root);

        Assert.NotEmpty((await scene.Auth.AuthenticateAsync(new() { Name = User, Password = Other })).Token);
    }

    [Fact]
    public async Task A_password_that_only_begins_with_the_current_one_is_too_long()
    {
        await using var scene = await Scene.StartAsync();
        var root = await scene.LogInAsync(Root);

        var change = scene.Auth.UserChangePasswordAsync(new() { Name = User, Password = Password + "x" }, root);

        var error = await Assert.ThrowsAsync<RpcException>(() => change.ResponseAsync);
        Assert.Equal("bcrypt: password length exceeds 72 bytes", error.Status.Detail);
    }

    [Fact]
    public async Task A_caller_without_the_root_role_is_refused_before_its_guess_is_compared()
    {
        await using var scene = await Scene.StartAsync();
        var guest = await scene.LogInAsync(Guest);
        using var blockade = await scene.BlockHashesAsync();

        foreach (var guess in new[] { Password, Other })
        {
            var change = scene.Auth.UserChangePasswordAsync(new() { Name = User, Password = guess }, guest, cancellationToken: Stop);
            var error = await Assert.ThrowsAsync<RpcException>(() => change.ResponseAsync);
            Assert.Equal(StatusCode.PermissionDenied, error.StatusCode);
        }
    }

    [Fact]
    public async Task A_password_that_is_removed_while_the_comparison_waits_is_set_again()
    {
        await using var scene = await Scene.StartAsync();
        var root = await scene.LogInAsync(Root);
        using var blockade = await scene.BlockHashesAsync();
        var change = scene.Auth.UserChangePasswordAsync(new() { Name = User, Password = Password }, root);
        await Until.TrueAsync("the comparison waits", () => scene.Hashes.HasWaiters);

        await scene.Auth.UserChangePasswordAsync(new() { Name = User }, root);
        blockade.Dispose();
        await change;

        Assert.NotEmpty((await scene.Auth.AuthenticateAsync(new() { Name = User, Password = Password })).Token);
    }

    [Fact]
    public async Task A_caller_that_loses_the_root_role_while_the_comparison_waits_is_refused()
    {
        await using var scene = await Scene.StartAsync();
        var (root, user) = (await scene.LogInAsync(Root), await scene.LogInAsync(User));
        using var blockade = await scene.BlockHashesAsync();
        var change = scene.Auth.UserChangePasswordAsync(new() { Name = Root, Password = Password }, user);
        await Until.TrueAsync("the comparison waits", () => scene.Hashes.HasWaiters);

        await scene.Auth.UserRevokeRoleAsync(new() { Name = User, Role = Root }, root);
        blockade.Dispose();

        var error = await Assert.ThrowsAsync<RpcException>(() => change.ResponseAsync);
        Assert.Equal(StatusCode.PermissionDenied, error.StatusCode);
    }

    /// <summary>All users have the same password, and all but the guest have the root role.</summary>
    private sealed class Scene(InProcessServer server) : IAsyncDisposable
    {
        public GrpcChannel Channel { get; } = GrpcChannel.ForAddress(server.ClientUrl);

        public Auth.AuthClient Auth => new(Channel);

        public FairLimiter Hashes => GetLimiter(server.Application.Services.GetRequiredService<PasswordHashing>());

        public static async Task<Scene> StartAsync(string tokens = "simple")
        {
            var secret = Path.GetTempFileName();
            await File.WriteAllTextAsync(secret, new string('s', 64));
            var setting = tokens == "jwt" ? $"jwt,sign-method=HS256,priv-key={secret}" : tokens;
            var scene = new Scene(await InProcessServer.StartAsync($"--auth-token={setting}"));
            File.Delete(secret);
            foreach (var name in new[] { Root, User, Guest })
                await scene.Auth.UserAddAsync(new() { Name = name, Password = Password });
            foreach (var name in new[] { Root, User })
                await scene.Auth.UserGrantRoleAsync(new() { User = name, Role = Root });
            await scene.Auth.AuthEnableAsync(new());
            return scene;
        }

        public async Task<Metadata> LogInAsync(string name) =>
            [new("token", (await Auth.AuthenticateAsync(new() { Name = name, Password = Password })).Token)];

        public async Task<string> ReadHashAsync(string name)
        {
            var hashes = await new Standby.StandbyClient(Channel).ReadPasswordsAsync(new(), await LogInAsync(Root));
            return hashes.Users.Single(user => user.Name == name).Hash.ToBase64();
        }

        public ValueTask<Permit> BlockHashesAsync() => Hashes.AcquireAsync(caller: null, Hashes.Limit.Capacity, Stop);

        public async ValueTask DisposeAsync()
        {
            Channel.Dispose();
            await server.DisposeAsync();
        }

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_hashes")]
        private static extern ref FairLimiter GetLimiter(PasswordHashing hashing);
    }
}
