// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>
/// Counts the calls of one connection whose next step is up to the member. A stop thereby distinguishes a slow call from a client that
/// has stopped sending or reading. Thread-safe.
/// </summary>
internal sealed class ConnectionWork
{
    private int _calls;

    public bool IsInProgress => Volatile.Read(ref _calls) > 0;

    public void Add(int calls) => Interlocked.Add(ref _calls, calls);

    /// <summary>Stops counting a call while it waits for its client. Dispose of the result afterwards.</summary>
    public ClientWait WaitForClient()
    {
        Add(-1);
        return new(this);
    }

    public readonly struct ClientWait(ConnectionWork work) : IDisposable
    {
        public void Dispose() => work.Add(1);
    }
}
