// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Raft.Serving;

namespace Raft.Server.Lifecycle.Running;

/// <summary>Notifies open streams when users, roles or the authentication switch have changed. Thread-safe.</summary>
internal sealed class AccessChanges(ConcurrentStore store)
{
    private readonly ConcurrentDictionary<Action, bool> _listeners = new();

    /// <param name="listener">Must return quickly, because one loop calls all listeners.</param>
    public void Add(Action listener) => _listeners[listener] = true;

    public void Remove(Action listener) => _listeners.TryRemove(listener, out _);

    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            var next = store.NextAuthChange;
            foreach (var (listener, _) in _listeners)
                listener();
            await next.WaitAsync(stop);
        }
    }
}
