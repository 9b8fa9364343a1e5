// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>A connection whose client has acknowledged nothing for a while. Thread-safe.</summary>
internal interface ISilentConnection
{
    /// <summary>Null on the metrics port.</summary>
    ConnectionAccount? Account { get; }

    /// <summary>False if the client has responded since the connection was marked.</summary>
    bool IsStillSilent { get; }

    /// <summary>Completes when the connection's calls have ended, and have released what they held.</summary>
    Task Ended { get; }

    void Reset();
}
