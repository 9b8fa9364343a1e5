// SPDX-License-Identifier: Apache-2.0

namespace Raft.Node.Ports;

/// <summary>The client that waits for a proposal.</summary>
public interface ICaller
{
    /// <summary>Whether its deadline has passed or it has canceled the call. Called from the event loop.</summary>
    bool HasLeft { get; }
}
