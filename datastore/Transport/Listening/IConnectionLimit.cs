// SPDX-License-Identifier: Apache-2.0

using System.Net;

namespace Raft.Transport.Listening;

/// <summary>Limits the number of open connections. Thread-safe.</summary>
public interface IConnectionLimit
{
    /// <summary>Counts an accepted connection. Returns false if it must be closed.</summary>
    bool TryAcquire(EndPoint? remote);

    void Release();
}
