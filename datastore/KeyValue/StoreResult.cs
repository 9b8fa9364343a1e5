// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;

namespace Raft.KeyValue;

/// <summary>The result of a request: either a response or an error.</summary>
/// <typeparam name="TResponse">The message type of the response.</typeparam>
public readonly record struct StoreResult<TResponse>
    where TResponse : class, IMessage
{
    private StoreResult(TResponse? response, StoreError? error) => (Response, Error) = (response, error);

    /// <summary>The response. The store sets only the revision in the header; the server fills in the rest.</summary>
    public TResponse? Response { get; }

    /// <summary>The error. A rejected request has no effect.</summary>
    public StoreError? Error { get; }

    [MemberNotNullWhen(true, nameof(Error))]
    [MemberNotNullWhen(false, nameof(Response))]
    public bool IsRejected => Error is not null;

    [SuppressMessage("Usage", "CA2225", Justification = "A named alternative would not be clearer.")]
    public static implicit operator StoreResult<TResponse>(TResponse response) => new(response, null);

    [SuppressMessage("Usage", "CA2225", Justification = "A named alternative would not be clearer.")]
    public static implicit operator StoreResult<TResponse>(StoreError error) => new(null, error);

    /// <summary>Converts the result to an untyped command result.</summary>
    public CommandResult ToCommandResult() => new(Response, Error);
}

/// <summary>The result of a replicated command. It is the same on all members.</summary>
/// <param name="Response">The etcd API response, or null if the command was rejected.</param>
/// <param name="Error">The error, or null. A rejected command does not change any client data.</param>
public readonly record struct CommandResult(IMessage? Response, StoreError? Error)
{
    /// <summary>The keys that a revocation has deleted. A retry in a session deletes none.</summary>
    public RevokedKeys? Revoked { get; init; }
}
