// SPDX-License-Identifier: Apache-2.0

using System.Net.Http.Json;
using System.Net.WebSockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Elections;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Calls.Methods;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Tests.Gateway;
using Locking = Raft.Protocol.Etcd.Locks.Lock;
using static Raft.Server.Tests.Guarantees.MemberCalls;

namespace Raft.Server.Tests.Guarantees;

/// <summary>Takes a caller's access away while its call lasts. The caller has the role root, which every method accepts.</summary>
public sealed class RevokedAccessTests
{
    private const string User = "app", Password = "password", Secret = "secret", Json = "Watch/Watch as JSON";
    private const string Socket = "Watch/Watch over a WebSocket";

    /// <summary>These send one revision, which they read at their start.</summary>
    private static readonly string[] OfOneRevision = ["Maintenance/Snapshot", "Archive/Snapshot"];

    private static readonly string[] Losses = ["auth enable", "revoked role", "deleted user", "new password"];

    public static TheoryData<string> LastingMethods =>
    [
        .. MethodTable.All.Where(method => method.Has(MethodTraits.Lasting) && method.Access != Access.Anyone)
            .Select(method => method.ShortName).Except(OfOneRevision),
        Json, Socket,
    ];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(LastingMethods))]
    public async Task A_lasting_call_delivers_nothing_that_was_written_after_its_caller_lost_its_access(string method)
    {
        foreach (var loss in Losses)
        {
            await using var scene = await Scene.StartAsync(isProtected: loss != "auth enable");
            var outcome = await scene.BeginAsync(method);

            await scene.TakeAccessAsync(loss);
            await scene.WriteSecretAsync();

            var expected = loss is "auth enable" or "new password" ? "log in again" : "permission denied";
            Assert.Contains(expected, await outcome, StringComparison.Ordinal);
        }
    }

    [Theory]
    [MemberData(nameof(LastingMethods))]
    public async Task A_lasting_call_outlives_its_token_and_the_changes_of_other_users(string method)
    {
        await using var scene = await Scene.StartAsync(isProtected: true, "--auth-token-ttl=3");
        var outcome = await scene.BeginAsync(method);

        await scene.Auth.UserAddAsync(new() { Name = "other", Password = Password }, await scene.LogInAsync("root"));
        await scene.Auth.UserDeleteAsync(new() { Name = "other" }, await scene.LogInAsync("root"));
        await Until.TrueAsync("all tokens have expired", () => scene.TokenCount == 0);
        await scene.WriteSecretAsync();

        Assert.Equal(Secret, await outcome);
    }

    [Fact]
    public async Task The_number_of_tokens_does_not_grow_with_the_number_of_logins()
    {
        await using var scene = await Scene.StartAsync(isProtected: true, "--auth-token-ttl=10h");
        var first = await scene.LogInAsync("root");

        for (var login = 0; login < 200; login++)
            await scene.Auth.UserListAsync(new(), await scene.LogInAsync(User));

        // The user gets a second token if a period ends during the test.
        Assert.InRange(scene.TokenCount, 2, 3);
        Assert.Equal([User, "root"], (await scene.Auth.UserListAsync(new(), first)).Users);
    }

    [Fact]
    public async Task A_login_does_not_bring_back_a_revoked_token()
    {
        await using var scene = await Scene.StartAsync(isProtected: true);
        var revoked = await scene.LogInAsync("root");
        await scene.Auth.AuthDisableAsync(new(), revoked);
        await scene.Auth.AuthEnableAsync(new());

        await scene.LogInAsync("root");

        var error = await Assert.ThrowsAsync<RpcException>(() => scene.Auth.UserListAsync(new(), revoked).ResponseAsync);
        Assert.Equal(StatusCode.Unauthenticated, error.StatusCode);
    }

    /// <summary>The queue <c>q</c> has one holder, whose value becomes the secret and who then leaves.</summary>
    private sealed class Scene(InProcessServer server) : IAsyncDisposable
    {
        private readonly GrpcChannel _channel = GrpcChannel.ForAddress(server.ClientUrl);
        private readonly HttpClient _http = new();
        private Metadata _caller = [];

        public Auth.AuthClient Auth => new(_channel);

        public int TokenCount => Store.Tokens.Count;

        private KV.KVClient Kv => new(_channel);

        private Serving.ConcurrentStore Store => Member.Store;

        private RunningMember Member => server.Application.Services.GetRequiredService<MemberHost>().Require();

        public static async Task<Scene> StartAsync(bool isProtected, params string[] options)
        {
            var scene = new Scene(await InProcessServer.StartAsync(options));
            await scene.Kv.PutAsync(new() { Key = Bytes("q/1"), Value = Bytes("public") });
            await new Lease.LeaseClient(scene._channel).LeaseGrantAsync(new() { ID = 2, TTL = 600 });
            foreach (var name in new[] { "root", User })
            {
                await scene.Auth.UserAddAsync(new() { Name = name, Password = Password });
                await scene.Auth.UserGrantRoleAsync(new() { User = name, Role = "root" });
            }

            if (isProtected)
            {
                await scene.Auth.AuthEnableAsync(new());
                scene._caller = await scene.LogInAsync(User);
            }

            return scene;
        }

        public async Task<Metadata> LogInAsync(string name) =>
            [new("token", (await Auth.AuthenticateAsync(new() { Name = name, Password = Password })).Token)];

        /// <summary>Completes when the call is open. Its outcome is the secret, or else the text of its error.</summary>
        public async Task<Task<string>> BeginAsync(string method)
        {
            var responses = Open(method).GetAsyncEnumerator(Stop);
            Assert.True(await responses.MoveNextAsync());
            return ReadAsync();

            async Task<string> ReadAsync()
            {
                try
                {
                    while (await responses.MoveNextAsync())
                    {
                        if (responses.Current.Length > 0)
                            return responses.Current;
                    }

                    return "the call has ended without an error";
                }
                catch (RpcException error)
                {
                    return error.Status.Detail;
                }
                finally
                {
                    await responses.DisposeAsync();
                }
            }
        }

        public async Task TakeAccessAsync(string loss)
        {
            if (loss == "auth enable")
                await Auth.AuthEnableAsync(new());
            else if (loss == "revoked role")
                await Auth.UserRevokeRoleAsync(new() { Name = User, Role = "root" }, await LogInAsync("root"));
            else if (loss == "deleted user")
                await Auth.UserDeleteAsync(new() { Name = User }, await LogInAsync("root"));
            else
                await Auth.UserChangePasswordAsync(new() { Name = User, Password = "other" }, await LogInAsync("root"));
        }

        public async Task WriteSecretAsync()
        {
            await Kv.PutAsync(new() { Key = Bytes("q/1"), Value = Bytes(Secret) }, await LogInAsync("root"));
            await Kv.DeleteRangeAsync(new() { Key = Bytes("q/1") }, await LogInAsync("root"));
        }

        public async ValueTask DisposeAsync()
        {
            _channel.Dispose();
            _http.Dispose();
            await server.DisposeAsync();
        }

        private static string FindSecret(IMessage response) => response.ToByteArray().AsSpan().IndexOf("secret"u8) >= 0 ? Secret : "";

        /// <summary>Returns an empty text once the call is open, and for each response that has neither the secret nor an error.</summary>
        private IAsyncEnumerable<string> Open(string method) => method switch
        {
            "Watch/Watch" => WatchAsync(),
            Socket => WatchOverSocketAsync(),
            Json => WatchAsJsonAsync(),
            "Election/Observe" => ReadAllAsync(new Election.ElectionClient(_channel).Observe(new() { Name = Bytes("q") }, _caller)),
            "Archive/Follow" => ReadAllAsync(new Archive.ArchiveClient(_channel).Follow(new() { StartIndex = 2 }, _caller)),
            "Lock/Lock" => WaitAsync(new Locking.LockClient(_channel).LockAsync(new() { Name = Bytes("q"), Lease = 2 }, _caller)),
            "Election/Campaign" =>
                WaitAsync(new Election.ElectionClient(_channel).CampaignAsync(new() { Name = Bytes("q"), Lease = 2 }, _caller)),
            _ => throw new NotSupportedException($"this test cannot call the lasting method {method} yet"),
        };

        private static async IAsyncEnumerable<string> ReadAllAsync<T>(AsyncServerStreamingCall<T> call)
            where T : IMessage
        {
            using (call)
            {
                await foreach (var response in call.ResponseStream.ReadAllAsync(Stop))
                    yield return FindSecret(response);
            }
        }

        /// <summary>A waiter's secret is that the holder has left.</summary>
        private async IAsyncEnumerable<string> WaitAsync<T>(AsyncUnaryCall<T> call)
        {
            await Until.TrueAsync("the call waits", () => Member.Node.Watches.WatcherCount == 2);
            yield return "";
            await call;
            yield return Secret;
        }

        private async IAsyncEnumerable<string> WatchAsync()
        {
            using var call = new Watch.WatchClient(_channel).Watch(_caller);
            await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Bytes("q/1") } }, Stop);
            await foreach (var response in call.ResponseStream.ReadAllAsync(Stop))
                yield return response.Canceled ? response.CancelReason : FindSecret(response);
        }

        private async IAsyncEnumerable<string> WatchOverSocketAsync()
        {
            using var socket = new ClientWebSocket();
            foreach (var token in _caller)
                socket.Options.SetRequestHeader("Authorization", token.Value);
            await socket.OpenAsync(server.ClientUrl, "watch");
            await socket.ExchangeAsync($$$"""{"create_request": {"key": "{{{Bytes("q/1").ToBase64()}}}"}}""");
            yield return "";
            while ((await socket.NextAsync())?.ToJsonString() is { } message)
                yield return message.Contains(Bytes(Secret).ToBase64(), StringComparison.Ordinal) ? Secret : message;
        }

        private async IAsyncEnumerable<string> WatchAsJsonAsync()
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{server.ClientUrl}/v3/watch");
            request.Content = JsonContent.Create(new { create_request = new { key = Bytes("q/1").ToBase64() } });
            foreach (var token in _caller)
                request.Headers.TryAddWithoutValidation("Authorization", token.Value);
            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Stop);
            using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(Stop));
            while (await reader.ReadLineAsync(Stop) is { } line)
            {
                if (line.Contains(Bytes(Secret).ToBase64(), StringComparison.Ordinal))
                    yield return Secret;
                else
                    yield return line.Contains("\"created\"", StringComparison.Ordinal) ? "" : line;
            }
        }
    }
}
