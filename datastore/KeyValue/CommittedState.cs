// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Auth;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;

namespace Raft.KeyValue;

/// <summary>The immutable store state that backs a view. A derived class can share the state among several views.</summary>
internal class CommittedState
{
    private readonly IStoreCache? _cache;
    private AuthState _auth;

    /// <param name="ordered">A view of the ordered store.</param>
    /// <param name="cache">The cache, if any.</param>
    /// <param name="auth">The most recently loaded users and roles. They are reloaded if their version does not match this state.</param>
    public CommittedState(IOrderedReader ordered, IStoreCache? cache, AuthState auth, StoreSizes sizes)
    {
        (Ordered, _cache, _auth) = (ordered, cache, auth);
        State = StoreState.Read(ordered);
        Reader = new CommittedReader(ordered, cache, State.Revision) { Sizes = sizes };
    }

    public IOrderedReader Ordered { get; }

    public StoreState State { get; }

    public CommittedReader Reader { get; }

    /// <summary>A reader for many lookups, which adds nothing to the cache.</summary>
    public CommittedReader BulkReader => new(Ordered, _cache, State.Revision) { Sizes = Reader.Sizes, FillsCache = false };

    public IRangeCountCache? Counts { get; init; }

    /// <summary>The summary of this state's revision, if there is one. It is set before the state is shared.</summary>
    public KeySummary? Summary { get; set; }

    /// <summary>The users and roles in this state.</summary>
    /// <remarks>Concurrent readers may load the users and roles twice. The race is harmless because both results are equal.</remarks>
    public AuthState Auth => _auth.Version == State.Auth ? _auth : _auth = AuthState.Load(Reader, State.Auth);

    /// <summary>Called when a view is disposed of.</summary>
    public virtual void Release() => Ordered.Dispose();
}
