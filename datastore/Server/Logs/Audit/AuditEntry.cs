// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.Server.Connections.Tls;
using Raft.Server.Limits;

namespace Raft.Server.Logs.Audit;

internal enum AuditClass
{
    Administration,
    Denial,
    Write,
    Read,
}

internal enum AuditResult
{
    Ok,

    /// <summary>A stream has opened, or a caller has entered the queue of a lock or an election.</summary>
    Opened,
    Denied,

    /// <summary>The call has had no effect.</summary>
    Failed,

    /// <summary>The call has taken effect, but its client has received an error, or has left.</summary>
    Applied,

    /// <summary>The call may have taken effect, or may still do so.</summary>
    Unknown,
}

/// <summary>The facts for one line of the audit log.</summary>
/// <param name="Method">The service and the method, such as <c>KV/Put</c>, or the name of an event.</param>
internal sealed record AuditEntry(AuditClass Class, string Method, AuditResult Result = AuditResult.Ok)
{
    /// <summary>Null for an event.</summary>
    public Caller? Caller { get; init; }

    public CallerProof Proof { get; init; }

    /// <summary>Replaces the caller if a connection has been refused or closed.</summary>
    public RefusedCertificate? Certificate { get; init; }

    /// <summary>The users that exist.</summary>
    public AuthState? Auth { get; init; }

    public Status Status { get; init; }

    /// <summary>Only the fields that <see cref="AuditedKeys"/> and <see cref="AuditedTarget"/> name reach the log.</summary>
    public IMessage? Request { get; init; }

    /// <inheritdoc cref="Request"/>
    public IMessage? Response { get; init; }

    public RevokedKeys? Revoked { get; init; }

    public long Revision { get; init; }

    /// <summary>Whether the call has created <see cref="Revision"/>.</summary>
    public bool HasChanged { get; init; }
}
