// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;

namespace Raft.Fuzzing.Tests;

/// <summary>
/// Mutates inputs deterministically. Mutations target little-endian numbers and protobuf fields, which are repeated, removed, swapped or
/// nested. Field lengths are recomputed so that the mutated messages still parse.
/// </summary>
internal sealed class Mutator(int seed)
{
    /// <summary>Maximum size of an input in bytes. Longer inputs are truncated.</summary>
    public const int InputBytesMax = 64 * 1024;

    private static readonly ulong[] Numbers =
    [
        0, 1, 2, 3, 7, 8, 31, 32, 127, 128, 255, 256, 511, 512, 4095, 4096, 65535, 65536, int.MaxValue, 1UL << 31, uint.MaxValue,
        1UL << 32, long.MaxValue, 1UL << 63, ulong.MaxValue - 1, ulong.MaxValue,
    ];

    private readonly Random _random = new(seed);

    /// <summary>Returns a random number that is less than the bound.</summary>
    public int Next(int bound) => _random.Next(bound);

    /// <summary>Applies one to eight random mutations.</summary>
    public byte[] Mutate(byte[] input, IReadOnlyList<byte[]> others)
    {
        var changes = 1 << Next(4);
        for (var i = 0; i < changes; i++)
        {
            // Most mutations preserve the first byte, which selects the target's mode.
            input = Next(3) == 0 && input.Length > 1
                ? [input[0], .. MutateMessage(input[1..], 0)]
                : MutateBytes(input, others[Next(others.Count)]);
        }

        return input.Length > InputBytesMax ? input[..InputBytesMax] : input;
    }

    private byte[] MutateBytes(byte[] input, byte[] other)
    {
        if (input.Length == 0)
            return other;
        var at = Next(input.Length);
        var count = Math.Min(1 + Next(1 << Next(10)), input.Length - at);
        var bytes = (byte[])input.Clone();
        switch (Next(9))
        {
            case 0:
                bytes[at] ^= (byte)(1 << Next(8));
                return bytes;
            case 1:
                bytes[at] = (byte)Next(256);
                return bytes;
            case 2:
                return input[..at];
            case 3:
                return [.. input[..at], .. input[(at + count)..]];
            case 4:
                return [.. input[..(at + count)], .. input[at..]];
            case 5:
                _random.NextBytes(bytes.AsSpan(at, count));
                return bytes;
            case 6:
                Array.Clear(bytes, at, count);
                return bytes;
            case 7:
                return [.. input[..at], .. other[Next(other.Length + 1)..]];
            default:
                WriteNumber(bytes.AsSpan(at));
                return bytes;
        }
    }

    private void WriteNumber(Span<byte> bytes)
    {
        var number = Numbers[Next(Numbers.Length)];
        if (bytes.Length >= 8 && Next(2) == 0)
            BinaryPrimitives.WriteUInt64LittleEndian(bytes, number);
        else if (bytes.Length >= 4)
            BinaryPrimitives.WriteUInt32LittleEndian(bytes, (uint)number);
    }

    private byte[] MutateMessage(byte[] message, int depth)
    {
        if (WireField.TryParse(message) is not { Count: > 0 } fields)
            return MutateBytes(message, message);
        var at = Next(fields.Count);
        var field = fields[at];
        if (field.Payload is { } payload && depth < 64 && Next(4) != 0)
        {
            fields[at] = field with { Payload = MutateMessage(payload, depth + 1) };
            return WireField.Encode(fields);
        }

        switch (Next(6))
        {
            case 0:
                fields.RemoveAt(at);
                break;
            case 1:
                fields.InsertRange(at, Enumerable.Repeat(field, 1 << Next(8)));
                break;
            case 2:
                var with = Next(fields.Count);
                (fields[at], fields[with]) = (fields[with], field);
                break;
            case 3:
                fields[at] = field with { Tag = (field.Tag & 7) | ((uint)(1 + Next(20)) << 3) };
                break;
            case 4 when field.Payload is not null:
                fields[at] = field with { Payload = message };
                break;
            default:
                fields[at] = field.Payload is null ? field with { Number = Numbers[Next(Numbers.Length)] } : field with { Payload = [] };
                break;
        }

        return WireField.Encode(fields);
    }
}
