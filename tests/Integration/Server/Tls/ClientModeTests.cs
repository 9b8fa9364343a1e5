// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Tls;

/// <summary>One client port that serves plaintext, TLS and mutual TLS, but the first two only while authentication is on.</summary>
public sealed class ClientModeTests : IAsyncLifetime
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("a");

    private readonly TlsFolder _tls = new();
    private readonly int _port = FreePort.Take();
    private readonly List<GrpcChannel> _channels = [];
    private InProcessServer _server = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _tls.Authority.Issue(_tls.GetPath(""), "root");
        _server = await InProcessServer.StartAsync(
            $"--listen-client-urls=http://127.0.0.1:{_port},https://127.0.0.1:{_port}", $"--cert-file={_tls.GetPath("server.crt")}",
            $"--key-file={_tls.GetPath("server.key")}", $"--trusted-ca-file={_tls.AuthorityFile}", "--client-cert-auth",
            "--client-cert-optional", "--require-auth");
    }

    public async ValueTask DisposeAsync()
    {
        _channels.ForEach(channel => channel.Dispose());
        await _server.DisposeAsync();
        _tls.Dispose();
    }

    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    public async Task No_RPC_serves_a_client_without_a_certificate_before_authentication_is_on(string scheme)
    {
        var methods = _server.Application.Services.GetRequiredService<EndpointDataSource>().Endpoints
            .Select(endpoint => endpoint.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method).OfType<IMethod>()
            .Where(method => method.ServiceName != "raft.v1.Bootstrap").ToList();
        var (invoker, raw) = (Connect(scheme).CreateCallInvoker(), Marshallers.Create(bytes => bytes, bytes => bytes));

        Assert.Contains(methods, method => method.Name == "Put");
        foreach (var method in methods)
        {
            using var call = invoker.AsyncServerStreamingCall(
                new Method<byte[], byte[]>(MethodType.ServerStreaming, method.ServiceName, method.Name, raw, raw), null, default, []);
            var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Stop));
            Assert.Contains("until authentication is on", error.Status.Detail, StringComparison.Ordinal);
        }

        using var http = new HttpClient(CreateHandler(certificate: null));
        foreach (var path in new[] { "v3/kv/put", "v3beta/kv/range", "v3/watch", "v3/maintenance/status", "v3/auth/user/add" })
        {
            using var body = new StringContent("""{"key": "YQ=="}""");
            using var response = await http.PostAsync(new Uri($"{scheme}://127.0.0.1:{_port}/{path}"), body, Stop);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        }
    }

    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    public async Task A_password_works_without_a_certificate_for_as_long_as_authentication_is_on(string scheme)
    {
        var (admin, channel) = (await EnableAuthenticationAsync(), Connect(scheme));
        var (keys, auth) = (new KV.KVClient(channel), new Auth.AuthClient(channel));
        var login = new Metadata { { "token", (await auth.AuthenticateAsync(new() { Name = "root", Password = "secret" })).Token } };
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Stop);
        async Task<string> WatchAsync()
        {
            await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key } }, Stop);
            await watch.ResponseStream.MoveNext(Stop);
            return watch.ResponseStream.Current.CancelReason;
        }

        await keys.PutAsync(new() { Key = Key }, login);
        Assert.Equal(StatusCode.InvalidArgument, await CodeOfAsync(keys.PutAsync(new() { Key = Key }).ResponseAsync));
        Assert.Contains("user name is empty", await WatchAsync(), StringComparison.Ordinal);
        Assert.True((await auth.AuthStatusAsync(new())).Enabled);

        await admin.AuthDisableAsync(new());
        Assert.Equal(StatusCode.Unavailable, await CodeOfAsync(keys.PutAsync(new() { Key = Key }, login).ResponseAsync));
        Assert.Contains("until authentication is on", await WatchAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_request_gains_access_at_the_moment_when_authentication_goes_off(bool isLoggedIn)
    {
        var admin = await EnableAuthenticationAsync();
        await admin.UserAddAsync(new() { Name = "guest", Password = "guest" });
        var (login, succeeded, attempts) = (new Metadata(), new ConcurrentBag<string>(), 0);
        using var done = new CancellationTokenSource();
        var clients = Enumerable.Range(0, 8).Select(_ => Connect("http")).ToList().Select(channel => Task.Run(async () =>
        {
            var keys = new KV.KVClient(channel);
            while (!done.IsCancellationRequested)
            {
                await TryAsync("put", keys.PutAsync(new() { Key = Key }, login).ResponseAsync);
                await TryAsync("read", keys.RangeAsync(new() { Key = Key, RangeEnd = ByteString.CopyFromUtf8("z") }, login).ResponseAsync);
                await TryAsync("new role", new Auth.AuthClient(channel).RoleAddAsync(new() { Name = "own" }, login).ResponseAsync);
                await TryAsync("watch", WatchAsync(channel));
                Interlocked.Increment(ref attempts);
            }
        })).ToList();

        for (var round = 0; round < 20; round++)
        {
            if (isLoggedIn)
                login = [new("token", (await admin.AuthenticateAsync(new() { Name = "guest", Password = "guest" })).Token)];
            var before = attempts;
            await Until.TrueAsync("the clients keep trying", () => attempts > before + 16);
            await admin.AuthDisableAsync(new());
            await admin.AuthEnableAsync(new());
        }

        await done.CancelAsync();
        await Task.WhenAll(clients);
        Assert.Empty(succeeded);
        Assert.Equal(0, (await new KV.KVClient(Connect("https", "root")).RangeAsync(new() { Key = Key })).Count);

        async Task TryAsync(string name, Task request)
        {
            if (await Record.ExceptionAsync(() => request) is null)
                succeeded.Add(name);
        }

        async Task WatchAsync(GrpcChannel channel)
        {
            using var watch = new Watch.WatchClient(channel).Watch(login, cancellationToken: Stop);
            await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key } }, Stop);
            Assert.True(await watch.ResponseStream.MoveNext(Stop) && !watch.ResponseStream.Current.Canceled);
        }
    }

    [Fact]
    public async Task A_certificate_from_another_CA_is_refused_although_none_is_required()
    {
        await EnableAuthenticationAsync();
        using var other = new TestAuthority("other");
        other.Issue(_tls.GetPath(""), "root");

        var keys = new KV.KVClient(Connect("https", "root"));
        await Assert.ThrowsAsync<RpcException>(() => keys.RangeAsync(new() { Key = Key }).ResponseAsync);
    }

    [Fact]
    public async Task The_identity_says_whether_certificates_name_users()
    {
        await using var plain = await InProcessServer.StartAsync("--initial-cluster-state=await");
        foreach (var server in new[] { _server, plain })
        {
            using var peer = GrpcChannel.ForAddress(server.PeerUrl);
            var identity = await new Protocol.V1.Bootstrap.BootstrapClient(peer).IdentityAsync(new());
            Assert.Equal((true, server == _server), (identity.HasHasCertificateUsers, identity.HasCertificateUsers));
        }
    }

    private static async Task<StatusCode> CodeOfAsync(Task request) => (await Assert.ThrowsAsync<RpcException>(() => request)).StatusCode;

    private async Task<Auth.AuthClient> EnableAuthenticationAsync()
    {
        var admin = new Auth.AuthClient(Connect("https", "root"));
        await admin.UserAddAsync(new() { Name = "root", Password = "secret" });
        await admin.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await admin.AuthEnableAsync(new());
        return admin;
    }

    private GrpcChannel Connect(string scheme, string? certificate = null)
    {
        var options = new GrpcChannelOptions { HttpHandler = CreateHandler(certificate), DisposeHttpClient = true };
        _channels.Add(GrpcChannel.ForAddress($"{scheme}://127.0.0.1:{_port}", options));
        return _channels[^1];
    }

    private SocketsHttpHandler CreateHandler(string? certificate) => new()
    {
        SslOptions =
        {
            CertificateChainPolicy = TlsFolder.Trust(_tls.Authority),
            LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate is null
                ? null
                : X509Certificate2.CreateFromPemFile(_tls.GetPath($"{certificate}.crt"), _tls.GetPath($"{certificate}.key")),
        },
    };
}
