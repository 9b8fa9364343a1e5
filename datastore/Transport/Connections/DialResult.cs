// SPDX-License-Identifier: Apache-2.0

using System.Net;

namespace Raft.Transport.Connections;

/// <summary>How an outgoing connection came about.</summary>
/// <param name="Address">The address of the peer that has accepted the connection.</param>
/// <param name="LookupTime">The time that the lookup of its name took.</param>
/// <param name="Certificates">Identifies the certificates of both sides. It is empty without TLS.</param>
internal sealed record DialResult(IPAddress Address, TimeSpan LookupTime, string Certificates);
