// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Runtime.CompilerServices;

namespace Raft.Server.Tls;

/// <summary>The connections that a new revocation list could concern. An entry disappears with its stream. Thread-safe.</summary>
internal sealed class OpenConnections
{
    private readonly ConditionalWeakTable<SslStream, Entry> _entries = [];

    /// <param name="chain">The other side's certificate and its CAs.</param>
    /// <param name="close">Gets the reason.</param>
    public void Add(SslStream stream, IReadOnlyList<CertificateId> chain, Action<string> close) =>
        _entries.AddOrUpdate(stream, new(chain, close));

    public void CloseRevoked(CertificateCheck check)
    {
        foreach (var (stream, entry) in _entries)
        {
            // A stream cannot be read after its end, or during its handshake. The next call then finds it.
            if (stream.CanRead && check.FindRevocation(entry.Chain) is { } reason && _entries.Remove(stream))
                entry.Close(reason);
        }
    }

    private sealed record Entry(IReadOnlyList<CertificateId> Chain, Action<string> Close);
}
