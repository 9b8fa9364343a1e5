// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using PairMessage = Raft.Protocol.Etcd.KeyValue;

namespace Raft.KeyValue.Reading;

/// <summary>Loads the values that versions refer to. All methods accept pairs that already contain their value.</summary>
internal static class LargeValues
{
    /// <summary>Returns the encoded pair with its value.</summary>
    public static ReadOnlyMemory<byte> Complete(IStateReader reader, ReadOnlyMemory<byte> encoded) =>
        new StoredPair(encoded.Span) is { IsReference: true } pair ? Load(reader, pair.ValuePosition) : encoded;

    public static ReadOnlySpan<byte> ValueOf(IStateReader reader, StoredPair pair) =>
        pair.IsReference ? new StoredPair(Load(reader, pair.ValuePosition).Span).Value : pair.Value;

    public static PairMessage ToMessage(IStateReader reader, StoredPair pair, bool keyOnly = false)
    {
        var message = pair.ToMessage(keyOnly || pair.IsReference);
        if (keyOnly || !pair.IsReference)
            return message;

        // The reader has already copied the value out of the store.
        var complete = Load(reader, pair.ValuePosition);
        complete.Span.Overlaps(new StoredPair(complete.Span).Value, out var offset);
        message.Value = UnsafeByteOperations.UnsafeWrap(complete.Slice(offset, pair.ValueLength));
        return message;
    }

    /// <exception cref="InvalidDataException">The pair is missing.</exception>
    public static ReadOnlyMemory<byte> Load(IStateReader reader, ChangePosition position)
    {
        Span<byte> key = stackalloc byte[KeyLayout.ChangeLength];
        KeyLayout.WriteChange(key, position, KeyLayout.Values);
        return reader.TryGet(key, out var pair) ? pair : throw Missing(position);
    }

    /// <summary>Copies the complete pair that a change has put straight from the store to a target of its length.</summary>
    /// <inheritdoc cref="IOrderedReader.TryCopy" path="/param"/>
    /// <exception cref="InvalidDataException">The pair is missing.</exception>
    public static void Copy(IOrderedReader reader, ChangePosition position, Span<byte> target, long rangeKeys)
    {
        Span<byte> key = stackalloc byte[KeyLayout.ChangeLength];
        KeyLayout.WriteChange(key, position, KeyLayout.Values);
        if (!reader.TryCopy(key, target, rangeKeys))
            throw Missing(position);
    }

    public static InvalidDataException Missing(ChangePosition position) =>
        new($"The value of change {position.Sub} of revision {position.Main} is missing.");
}
