// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue;

/// <summary>
/// A change to a key. The event references the stored bytes instead of decoding them, because most events have no watcher.
/// </summary>
/// <param name="Type">Put or delete.</param>
/// <param name="Revision">The revision of the change.</param>
/// <param name="Sub">The position of the change within the revision, starting at 0.</param>
/// <param name="Pair">
/// The encoded <c>mvccpb.KeyValue</c>. For a delete, it contains only the key and the mod revision. In an event from the history, a large
/// value has to be loaded before use.
/// </param>
/// <param name="Previous">
/// The encoded key-value pair at the previous revision, or empty if the key did not exist. A large value has to be loaded before use.
/// </param>
public readonly record struct StoreEvent(
    Event.Types.EventType Type, long Revision, int Sub, ReadOnlyMemory<byte> Pair, ReadOnlyMemory<byte> Previous)
{
    /// <summary>
    /// The size of the value that the change has replaced, or -1 if the key did not exist. Unlike <see cref="Previous"/>, it takes earlier
    /// changes of the same revision into account.
    /// </summary>
    internal int ReplacedValueBytes { get; init; }

    public ReadOnlySpan<byte> Key => new StoredPair(Pair.Span).Key;

    /// <summary>Converts the event to an etcd API message.</summary>
    public Event ToMessage(bool withPrevious)
    {
        var message = new Event { Type = Type, Kv = new StoredPair(Pair.Span).ToMessage() };
        if (withPrevious && !Previous.IsEmpty)
            message.PrevKv = new StoredPair(Previous.Span).ToMessage();
        return message;
    }
}
