// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Net.Security;
using OpenTelemetry.Exporter;
using Raft.Client.Connections;
using Raft.Server.Connections.Tls;
using Raft.Server.Settings;

namespace Raft.Server.Calls.Tracing;

/// <summary>The connection to the collector, as the <c>OTEL_EXPORTER_OTLP_*</c> variables describe it.</summary>
/// <remarks>
/// The rules are those of etcd's exporter (opentelemetry-go, <c>otlptracegrpc/internal/otlpconfig</c>): a variable for traces replaces the
/// general one, and any certificate selects TLS. The SDK for .NET does neither.
/// </remarks>
internal sealed class Collector
{
    private const string General = "OTEL_EXPORTER_OTLP_", ForTraces = General + "TRACES_";
    private const int DefaultTimeoutMs = 10_000;

    private readonly Func<string, string?> _environment;
    private readonly SslClientAuthenticationOptions _tls = new() { CertificateChainPolicy = TrustedAuthorities.CreateSystemPolicy() };

    /// <exception cref="SettingException">The headers are invalid.</exception>
    /// <exception cref="CertificateException">A certificate file cannot be used.</exception>
    public Collector(Uri address, Func<string, string?> environment, ILogger logger)
    {
        _environment = environment;
        Headers = ParseHeaders(Select("HEADERS"));
        TimeoutMs = int.TryParse(Read(Select("TIMEOUT")), CultureInfo.InvariantCulture, out var ms) && ms > 0 ? ms : DefaultTimeoutMs;

        var authorityFile = Read(Select("CERTIFICATE"));
        if (authorityFile is not null)
            new TrustedAuthorities(PemFiles.ReadCertificates(authorityFile, logger), authorityFile).ApplyTo(_tls);

        _tls.ClientCertificateContext = ReadPair(ForTraces, logger) ?? ReadPair(General, logger);
        Address = authorityFile is null && _tls.ClientCertificateContext is null
            ? address
            : new UriBuilder(address) { Scheme = Uri.UriSchemeHttps, Port = address.Port }.Uri;
    }

    public Uri Address { get; }

    public IReadOnlyDictionary<string, string> Headers { get; }

    public int TimeoutMs { get; }

    public void Configure(OtlpExporterOptions exporter, TimeProvider time, ILogger logger)
    {
        (exporter.Endpoint, exporter.Protocol, exporter.TimeoutMilliseconds) = (Address, OtlpExportProtocol.Grpc, TimeoutMs);
        exporter.Headers = null; // the SDK would split a value at an encoded comma
        exporter.HttpClientFactory = () =>
        {
            // An HTTP proxy cannot carry HTTP/2 without TLS.
            var sockets = new SocketsHttpHandler { UseProxy = Address.Scheme == Uri.UriSchemeHttps, SslOptions = _tls };
            var client = new HttpClient(new ExportFailureLog(sockets, time, logger)) { Timeout = TimeSpan.FromMilliseconds(TimeoutMs) };
            foreach (var (name, value) in Headers)
                client.DefaultRequestHeaders.TryAddWithoutValidation(name, value);
            return client;
        };
    }

    private string? Read(string variable) => _environment(variable)?.Trim() is [_, ..] value ? value : null;

    private string Select(string name) => (Read(ForTraces + name) is null ? General : ForTraces) + name;

    private SslStreamCertificateContext? ReadPair(string prefix, ILogger logger) =>
        Read(prefix + "CLIENT_CERTIFICATE") is { } certificate && Read(prefix + "CLIENT_KEY") is { } key
            ? PemFiles.ReadPair(certificate, key, logger)
            : null;

    private Dictionary<string, string> ParseHeaders(string variable)
    {
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        var entries = Read(variable)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];
        foreach (var (index, entry) in entries.Index())
        {
            var (name, value) = entry.Split('=', 2) is [var key, var text] ? (key.Trim(), Uri.UnescapeDataString(text).Trim()) : ("", "");
            var isName = name.Length > 0 && name.All(static each => char.IsAsciiLetterOrDigit(each) || each is '-' or '_' or '.');

            // The error quotes nothing, because even the name of a mistyped entry can contain the secret.
            if (!isName || value.AsSpan().ContainsAnyExceptInRange(' ', '~'))
                throw new SettingException($"entry {index + 1} of {variable} is invalid: expected NAME=VALUE in printable ASCII");

            headers[name] = value;
        }

        return headers;
    }
}
