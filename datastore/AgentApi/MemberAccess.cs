// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;

namespace Raft.AgentApi;

/// <summary>Describes how to connect to one port of a cluster's members.</summary>
/// <param name="Endpoints">The members, in order of preference.</param>
/// <param name="TlsDirectory">A mounted Secret with <c>tls.crt</c>, <c>tls.key</c> and <c>ca.crt</c>, or null without TLS.</param>
public sealed record MemberAccess(IReadOnlyList<AgentEndpoint> Endpoints, string? TlsDirectory = null)
{
    /// <summary>Replaces <see cref="TlsDirectory"/> when a person runs the agent. It is never encoded.</summary>
    [JsonIgnore]
    public CommandCredentials? Credentials { get; init; }
}

/// <summary>The values of etcdctl's flags.</summary>
public sealed record CommandCredentials(string? AuthorityFile, string? CertificateFile, string? KeyFile, (string, string)? User)
{
    public bool IsLoginTrimmed { get; init; }
}

/// <param name="Name">Name of the member, for results and messages.</param>
/// <param name="Url">Scheme, host and port. With TLS, the member's certificate must be valid for the host.</param>
/// <param name="Address">IP address to connect to instead of resolving the host, whose DNS record may not exist yet.</param>
public sealed record AgentEndpoint(string Name, string Url, string? Address = null);
