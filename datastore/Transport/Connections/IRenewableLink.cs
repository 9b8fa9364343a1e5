// SPDX-License-Identifier: Apache-2.0

namespace Raft.Transport.Connections;

/// <summary>A link whose connection can be replaced while it is in use. Thread-safe.</summary>
internal interface IRenewableLink
{
    /// <summary>The <see cref="DialResult.Certificates"/> of the open connection, or null if there is none.</summary>
    string? Certificates { get; }

    /// <summary>Switches to a new connection once the peer has accepted it. If this throws, the old connection stays.</summary>
    Task RenewAsync(CancellationToken cancellation);
}
