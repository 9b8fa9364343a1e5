// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Runtime.CompilerServices;

namespace Raft.Server.Connections.Tls;

/// <param name="Chain">The other side's certificate and its CAs.</param>
/// <param name="Close">Ends the connection at once. It gets the reason.</param>
internal sealed record OpenConnection(IReadOnlyList<ChainLink> Chain, Action<string> Close)
{
    /// <summary>Asks the other side to send its further calls over a new connection.</summary>
    public Action? Redirect { get; init; }

    public bool HadLostTrust { get; set; }
}

/// <summary>The connections that a changed file could concern. An entry disappears with its stream.</summary>
internal sealed class OpenConnections
{
    private readonly ConditionalWeakTable<SslStream, OpenConnection> _entries = [];

    /// <summary>Thread-safe.</summary>
    public void Add(SslStream stream, OpenConnection connection) => _entries.AddOrUpdate(stream, connection);

    /// <summary>
    /// A revocation ends a connection at once. A removed CA ends it at the next call, so that its running requests can complete, and a
    /// file that was read while it was being written ends none.
    /// </summary>
    public void CloseRefused(CertificateCheck check)
    {
        foreach (var (stream, connection) in _entries)
        {
            // A stream cannot be read after its end, or during its handshake. The next call then finds it.
            if (!stream.CanRead)
                continue;

            var lostTrust = check.FindLostTrust(connection.Chain);
            var reason = check.FindRevocation(connection.Chain) ?? (connection.HadLostTrust ? lostTrust : null);
            connection.HadLostTrust = lostTrust is not null;
            if (reason is not null && _entries.Remove(stream))
                connection.Close(reason);
            else if (lostTrust is not null)
                connection.Redirect?.Invoke();
        }
    }
}
