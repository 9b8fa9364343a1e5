// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Numerics;

namespace Raft.Protocol;

/// <summary>CRC-32C (Castagnoli; RFC 3720, appendix B.4), used for data on disk and for snapshots in transit.</summary>
/// <remarks>Uses the CPU's CRC instruction. <c>System.IO.Hashing</c> has no CRC-32C before .NET 11.</remarks>
public static class Crc32C
{
    public static uint Compute(ReadOnlySpan<byte> data) => Append(0, data);

    /// <summary>Extends an existing checksum with more data.</summary>
    public static uint Append(uint checksum, ReadOnlySpan<byte> data)
    {
        var register = ~checksum;
        for (; data.Length >= sizeof(ulong); data = data[sizeof(ulong)..])
            register = BitOperations.Crc32C(register, BinaryPrimitives.ReadUInt64LittleEndian(data));
        foreach (var value in data)
            register = BitOperations.Crc32C(register, value);
        return ~register;
    }
}
