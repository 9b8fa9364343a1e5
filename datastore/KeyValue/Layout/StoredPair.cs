// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using Google.Protobuf;
using PairMessage = Raft.Protocol.Etcd.KeyValue;

namespace Raft.KeyValue.Layout;

/// <summary>
/// Reads an encoded key-value pair without copying it. The pair is encoded as an <c>mvccpb.KeyValue</c> protobuf message, with the fields
/// in field-number order and default values omitted.
/// </summary>
/// <remarks>
/// A <i>reference</i> has two further fields in place of the value: the length of the value, and the sub revision under which the complete
/// pair is stored (see <see cref="KeyLayout.Values"/>).
/// </remarks>
internal readonly ref struct StoredPair
{
    /// <summary>The size of the largest value that is stored with its key. Up to here, copying it costs less than a lookup.</summary>
    public const int InlineBytesMax = 512;

    private const byte KeyTag = 0x0A;
    private const byte CreateRevisionTag = 0x10;
    private const byte ModRevisionTag = 0x18;
    private const byte VersionTag = 0x20;
    private const byte ValueTag = 0x2A;
    private const byte LeaseTag = 0x30;
    private const byte ValueLengthTag = 0x38;
    private const byte SubTag = 0x40;

    private readonly ReadOnlySpan<byte> _value;
    private readonly int _referencedLength;
    private readonly int _sub;

    public StoredPair(ReadOnlySpan<byte> encoded)
    {
        while (!encoded.IsEmpty)
        {
            var tag = encoded[0];
            encoded = encoded[1..];
            var number = ReadVarint(ref encoded);
            switch (tag)
            {
                case KeyTag: Key = Take(ref encoded, number); break;
                case ValueTag: _value = Take(ref encoded, number); break;
                case CreateRevisionTag: CreateRevision = (long)number; break;
                case ModRevisionTag: ModRevision = (long)number; break;
                case VersionTag: Version = (long)number; break;
                case LeaseTag: Lease = (long)number; break;
                case ValueLengthTag: _referencedLength = (int)number; break;
                case SubTag: _sub = (int)number; break;
                default: throw new InvalidDataException($"A stored key-value pair contains an unknown field with tag {tag}.");
            }
        }
    }

    public ReadOnlySpan<byte> Key { get; }

    public long CreateRevision { get; }

    public long ModRevision { get; }

    public long Version { get; }

    public ReadOnlySpan<byte> Value => IsReference ? throw new InvalidOperationException("The value has not been loaded.") : _value;

    public long Lease { get; }

    public bool IsReference => _referencedLength != 0;

    public int ValueLength => _value.Length + _referencedLength;

    /// <summary>The position of the complete pair, if this is a reference.</summary>
    public ChangePosition ValuePosition => new(ModRevision, _sub);

    /// <summary>The encoded length of the pair with its value.</summary>
    public int CompleteLength => LengthWithoutValue + BytesLength(ValueLength);

    public int LengthWithoutValue => EncodedLength(Key, CreateRevision, ModRevision, Version, default, Lease);

    public int GetReferenceLength(int sub) => LengthWithoutValue + NumberLength(ValueLength) + NumberLength(sub);

    public void EncodeWithoutValue(Span<byte> target) => Encode(target, Key, CreateRevision, ModRevision, Version, default, Lease);

    public void EncodeReference(Span<byte> target, int sub)
    {
        EncodeWithoutValue(target);
        target = target[LengthWithoutValue..];
        WriteNumber(ref target, ValueLengthTag, ValueLength);
        WriteNumber(ref target, SubTag, sub);
    }

    /// <summary>Converts the key-value pair to an etcd API message.</summary>
    public PairMessage ToMessage(bool keyOnly = false) => new()
    {
        Key = ByteString.CopyFrom(Key),
        CreateRevision = CreateRevision,
        ModRevision = ModRevision,
        Version = Version,
        Value = keyOnly ? ByteString.Empty : ByteString.CopyFrom(Value),
        Lease = Lease,
    };

    public static int EncodedLength(
        ReadOnlySpan<byte> key, long createRevision, long modRevision, long version, ReadOnlySpan<byte> value, long lease) =>
        BytesLength(key.Length) + NumberLength(createRevision) + NumberLength(modRevision) + NumberLength(version)
        + BytesLength(value.Length) + NumberLength(lease);

    /// <summary>Writes the key-value pair to a span whose length must equal <see cref="EncodedLength"/>.</summary>
    public static void Encode(
        Span<byte> target, ReadOnlySpan<byte> key, long createRevision, long modRevision, long version, ReadOnlySpan<byte> value,
        long lease)
    {
        WriteBytes(ref target, KeyTag, key);
        WriteNumber(ref target, CreateRevisionTag, createRevision);
        WriteNumber(ref target, ModRevisionTag, modRevision);
        WriteNumber(ref target, VersionTag, version);
        WriteBytes(ref target, ValueTag, value);
        WriteNumber(ref target, LeaseTag, lease);
    }

    private static int BytesLength(int bytes) => bytes == 0 ? 0 : 1 + CodedOutputStream.ComputeLengthSize(bytes) + bytes;

    private static int NumberLength(long number) => number == 0 ? 0 : 1 + CodedOutputStream.ComputeInt64Size(number);

    private static void WriteBytes(ref Span<byte> target, byte tag, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
            return;
        target[0] = tag;
        target = target[1..];
        WriteVarint(ref target, (ulong)bytes.Length);
        bytes.CopyTo(target);
        target = target[bytes.Length..];
    }

    private static void WriteNumber(ref Span<byte> target, byte tag, long number)
    {
        if (number == 0)
            return;
        target[0] = tag;
        target = target[1..];
        WriteVarint(ref target, (ulong)number);
    }

    public static void WriteVarint(ref Span<byte> target, ulong number)
    {
        var length = 0;
        for (; number >= 0x80; number >>= 7)
            target[length++] = (byte)(number | 0x80);
        target[length++] = (byte)number;
        target = target[length..];
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong ReadVarint(scoped ref ReadOnlySpan<byte> source)
    {
        var number = 0ul;
        for (var (i, shift) = (0, 0); i < source.Length && shift < 64; i++, shift += 7)
        {
            number |= (ulong)(source[i] & 0x7F) << shift;
            if (source[i] < 0x80)
            {
                source = source[(i + 1)..];
                return number;
            }
        }

        throw new InvalidDataException("A stored key-value pair contains a truncated varint.");
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> source, ulong length)
    {
        if (length > (ulong)source.Length)
            throw new InvalidDataException("A stored key-value pair contains a truncated field.");
        var taken = source[..(int)length];
        source = source[(int)length..];
        return taken;
    }
}
