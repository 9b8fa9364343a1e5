// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Connections;

namespace Raft.Server.Connections;

/// <summary>Decides when the HTTP/2 handshake of a new client continues.</summary>
internal interface IHandshakeHold
{
    /// <summary>Waits until the connection should be served, and consumes none of its input.</summary>
    /// <returns>False if the client has left, or the member is stopping.</returns>
    Task<bool> WaitAsync(ConnectionContext connection, UnsentResetFilter input);
}
