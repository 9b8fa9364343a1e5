// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;

namespace Raft.Surroundings.Tests.Applications;

/// <summary>A gRPC connection with a client certificate. After a login, its calls carry the token.</summary>
internal sealed class UserConnection : IDisposable
{
    private readonly GrpcChannel _channel;
    private string? _token;

    /// <param name="folder">The folder of the certificates.</param>
    /// <param name="backoff">Replaces the library's growing pause between attempts to connect.</param>
    public UserConnection(string url, string folder, TimeSpan? backoff = null, string certificate = "client")
    {
        var options = new GrpcChannelOptions { HttpHandler = CreateHandler(folder, certificate), DisposeHttpClient = true };
        if (backoff is { } pause)
            options.MaxReconnectBackoff = options.InitialReconnectBackoff = pause;
        _channel = GrpcChannel.ForAddress(url, options);
        Invoker = _channel.Intercept(metadata => _token is null ? metadata : new Metadata { { "token", _token } });
    }

    public static DateTime Deadline => DateTime.UtcNow + Application.CallTimeout;

    public CallInvoker Invoker { get; }

    public bool HasToken => _token is not null;

    public KV.KVClient Keys => new(Invoker);

    public Lease.LeaseClient Leases => new(Invoker);

    public Auth.AuthClient Auth => new(Invoker);

    public Cluster.ClusterClient Cluster => new(Invoker);

    public Maintenance.MaintenanceClient Maintenance => new(Invoker);

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    /// <summary>Whether a call has failed. A write to a broken stream does not always throw an <see cref="RpcException"/>.</summary>
    public static bool IsFailure(Exception error) => error is RpcException or IOException or InvalidOperationException or TimeoutException;

    public static SocketsHttpHandler CreateHandler(string folder, string certificate = "client")
    {
        var handler = new SocketsHttpHandler();
        UseCertificates(handler.SslOptions, folder, certificate);
        return handler;
    }

    public static void UseCertificates(SslClientAuthenticationOptions options, string folder, string certificate = "client")
    {
        options.ClientCertificates = [X509Certificate2.CreateFromPemFile($"{folder}/{certificate}.crt", $"{folder}/{certificate}.key")];
        options.CertificateChainPolicy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile($"{folder}/ca.crt") },
            RevocationMode = X509RevocationMode.NoCheck,
        };
    }

    public async Task LogInAsync(string user)
    {
        ForgetToken();
        _token = (await Auth.AuthenticateAsync(new() { Name = user, Password = Application.Password }, deadline: Deadline)).Token;
    }

    public void ForgetToken() => _token = null;

    /// <summary>Returns the changes of the key <c>tick</c>. A watch that ends is an error.</summary>
    /// <param name="revision">The first revision, or 0 for all future changes.</param>
    public async IAsyncEnumerable<Protocol.Etcd.KeyValue> WatchTicksAsync(long revision)
    {
        using var call = new Watch.WatchClient(Invoker).Watch();
        await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Bytes("tick"), StartRevision = revision } });
        await foreach (var response in call.ResponseStream.ReadAllAsync())
        {
            if (response.Canceled)
                throw new RpcException(new(StatusCode.Cancelled, response.CancelReason));
            foreach (var change in response.Events)
                yield return change.Kv;
        }

        throw new RpcException(new(StatusCode.Unavailable, "the watch has ended"));
    }

    public void Dispose() => _channel.Dispose();
}
