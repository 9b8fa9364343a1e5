// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Authentication;

namespace Raft.Server.Settings;

/// <summary>The protocol versions and cipher suites of all TLS connections.</summary>
internal sealed record TlsPolicy(SslProtocols MinVersion = SslProtocols.Tls12, SslProtocols MaxVersion = SslProtocols.Tls13)
{
    public IReadOnlyList<TlsCipherSuite> CipherSuites { get; init; } = [];

    public SslProtocols Protocols => MinVersion | MaxVersion;

    /// <summary>As in etcd, the list does not restrict TLS 1.3.</summary>
    public CipherSuitesPolicy? CreateCipherPolicy() => CipherSuites.Count == 0 || OperatingSystem.IsWindows()
        ? null
        : new(CipherSuites.Union(
            [TlsCipherSuite.TLS_AES_128_GCM_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384, TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256]));
}
