// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Protocol.V1;

namespace Raft.Node.Ports;

/// <summary>Forwards requests from a follower to the leader.</summary>
public interface IForwarder
{
    /// <summary>Forwards a command or a membership change, and returns its result.</summary>
    /// <exception cref="ForwardingException">The request or its response was lost.</exception>
    Task<ForwardResponse> ForwardAsync(MemberId leader, ForwardRequest request, CancellationToken cancellation);

    /// <summary>Returns the read index for a linearizable read (Raft thesis, §6.4).</summary>
    /// <param name="term">The term of this member's <see cref="ReadConfirmation"/>, or zero if the leader must ask a quorum.</param>
    /// <exception cref="ForwardingException">The leader did not respond.</exception>
    Task<LogIndex> ReadIndexAsync(MemberId leader, Term term, CancellationToken cancellation);

    /// <summary>
    /// Returns true once the leader has sent any response on each connection that the other methods use, or false if a connection fails.
    /// </summary>
    /// <param name="isLarge">Whether to wait for the response to a ping of several packets instead.</param>
    Task<bool> PingAsync(MemberId leader, bool isLarge);
}

/// <summary>Thrown when forwarding a request to the leader fails.</summary>
/// <param name="isDefiniteError">Whether the request has not taken effect and never will.</param>
/// <param name="cause">The original error.</param>
public sealed class ForwardingException(bool isDefiniteError, string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Whether the request has not taken effect and never will, which makes it safe to retry.</summary>
    public bool IsDefiniteError => isDefiniteError;
}
