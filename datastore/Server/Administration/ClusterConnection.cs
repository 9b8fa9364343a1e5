// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Connections;
using Raft.Protocol.Etcd;
using Raft.Server.Options;

namespace Raft.Server.Administration;

/// <summary>Connects a command to running members, with the flags and variables of etcdctl.</summary>
internal sealed class ClusterConnection : IDisposable
{
    private static readonly Option<string> Endpoints = Flag("endpoints", "Comma-separated client URLs. Default: 127.0.0.1:2379.");
    private static readonly Option<string> Authority = Flag("cacert", "File with the CA certificates of the members.");
    private static readonly Option<string> Certificate = Flag("cert", "File with the client certificate.");
    private static readonly Option<string> Key = Flag("key", "File with the key of the client certificate.");
    private static readonly Option<string> User = Flag("user", "NAME or NAME:PASSWORD.");
    private static readonly Option<string> Password = Flag("password", "The user's password.");

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly Func<Option<string>, string?> _get;
    private readonly SocketsHttpHandler _handler = new() { UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(3) };
    private readonly Dictionary<Uri, GrpcChannel> _channels = [];
    private readonly Metadata _headers = [];
    private Uri? _available;

    public ClusterConnection(ParseResult parsed, Func<string, string?> environment)
    {
        _get = flag => (parsed.GetValue(flag) ?? environment($"ETCDCTL_{flag.Name[2..].ToUpperInvariant()}")) is [_, ..] text ? text : null;
        var scheme = (_get(Authority) ?? _get(Certificate)) is null ? Uri.UriSchemeHttp : Uri.UriSchemeHttps;
        Urls =
        [
            .. from text in (_get(Endpoints) ?? "127.0.0.1:2379").Split(',', StringSplitOptions.TrimEntries)
            select Parse(text.Contains("://", StringComparison.Ordinal) ? text : $"{scheme}://{text}")
                ?? throw new SettingException($"invalid endpoint '{text}': expected HOST:PORT, or an http or https URL"),
        ];
        _handler.ConnectCallback = HostDialer.ConnectAsync;
        LoadCertificates(_handler.SslOptions);
    }

    public static IEnumerable<Option> Flags => [Endpoints, Authority, Certificate, Key, User, Password];

    public IReadOnlyList<Uri> Urls { get; }

    public CallOptions Options => new(_headers, DateTime.UtcNow + Timeout);

    public static Uri? Parse(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" ? url : null;

    /// <summary>Sends a request to the first of the members that is available.</summary>
    /// <param name="urls">Null selects <see cref="Urls"/>.</param>
    public async Task<T> CallAsync<T>(Func<ChannelBase, AsyncUnaryCall<T>> call, IReadOnlyList<Uri>? urls = null)
    {
        urls ??= [.. Urls.OrderBy(url => url != _available)];
        for (var index = 0; ; index++)
        {
            try
            {
                var channel = _channels[urls[index]] = _channels.GetValueOrDefault(urls[index])
                    ?? GrpcChannel.ForAddress(urls[index], new() { HttpHandler = _handler, MaxReceiveMessageSize = null });
                await LogInAsync(channel);
                var response = await call(channel);
                _available = urls[index];
                return response;
            }
            catch (RpcException error) when (error.StatusCode == StatusCode.Unavailable && index < urls.Count - 1)
            {
                // Try the next member.
            }
        }
    }

    /// <summary>Sends a request that is not safe to repeat. A read finds an available member first.</summary>
    public async Task<T> CallOnceAsync<T>(Func<ChannelBase, AsyncUnaryCall<T>> call)
    {
        await CallAsync(channel => new Cluster.ClusterClient(channel).MemberListAsync(new() { Linearizable = true }, Options));
        return await call(_channels[_available!]);
    }

    public void Dispose()
    {
        _channels.Values.ToList().ForEach(static channel => channel.Dispose());
        _handler.Dispose();
    }

    private static Option<string> Flag(string name, string description) =>
        new($"--{name}") { Description = $"{description} Variable: ETCDCTL_{name.ToUpperInvariant()}.", Recursive = true };

    private async Task LogInAsync(ChannelBase channel)
    {
        if (_headers.Count > 0 || _get(User) is not { } user)
        {
            return;
        }

        var (name, password) = (_get(Password), user.Split(':', 2)) switch
        {
            ({ } given, _) => (user, given),
            (_, [var first, var second]) => (first, second),
            _ => throw new SettingException("--user needs a password: use NAME:PASSWORD, --password or ETCDCTL_PASSWORD"),
        };
        var login = await new Auth.AuthClient(channel).AuthenticateAsync(new() { Name = name, Password = password }, Options);
        _headers.Add("token", login.Token);
    }

    private void LoadCertificates(SslClientAuthenticationOptions tls)
    {
        tls.CertificateChainPolicy = TrustedAuthorities.CreateSystemPolicy();
        if (_get(Authority) is { } authority)
        {
            var trusted = new X509Certificate2Collection();
            trusted.ImportFromPem(PemText.Read(authority));
            new TrustedAuthorities(trusted, authority).ApplyTo(tls);
        }

        if (_get(Certificate) is { } certificate)
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(PemText.Read(certificate));
            tls.ClientCertificateContext =
                SslStreamCertificateContext.Create(PemText.ReadPair(certificate, _get(Key)), chain, offline: true);
        }
    }
}
