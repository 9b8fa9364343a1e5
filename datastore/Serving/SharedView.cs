// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Ports;

namespace Raft.Serving;

/// <summary>
/// The committed state that several views share through reference counting. Releasing the last reference closes the view of the ordered
/// store.
/// </summary>
/// <param name="ordered">A view of the ordered store.</param>
/// <param name="cache">The cache of current versions and recent changes.</param>
/// <param name="auth">The current users and roles.</param>
/// <param name="commits">The number of commits before the view was opened.</param>
internal sealed class SharedView(IOrderedReader ordered, IStoreCache cache, AuthState auth, StoreSizes sizes, long commits)
    : CommittedState(ordered, cache, auth, sizes)
{
    /// <summary>The reference count. The creator holds the initial reference.</summary>
    private int _references = 1;

    public long Commits => commits;

    /// <summary>Adds a reference. Returns false if the view has already been closed.</summary>
    public bool TryAcquire()
    {
        for (var references = Volatile.Read(ref _references); references > 0;)
        {
            var found = Interlocked.CompareExchange(ref _references, references + 1, references);
            if (found == references)
                return true;
            references = found;
        }

        return false;
    }

    public override void Release()
    {
        if (Interlocked.Decrement(ref _references) == 0)
            base.Release();
    }
}
