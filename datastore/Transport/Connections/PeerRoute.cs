// SPDX-License-Identifier: Apache-2.0

using System.Net;

namespace Raft.Transport.Connections;

/// <summary>A way to reach a peer.</summary>
/// <param name="Address">The address at which the URL's host is known to work, or null if its name must be looked up.</param>
internal sealed record PeerRoute(string Url, IPAddress? Address = null);
