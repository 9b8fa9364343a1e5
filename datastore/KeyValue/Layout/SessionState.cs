// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;

namespace Raft.KeyValue.Layout;

/// <summary>The state shared by all client sessions.</summary>
/// <param name="ClockUnixMs">
/// The session clock: the latest timestamp of any applied command, and therefore the same on all members. The clock moves backwards only to
/// correct a large forward jump (see <see cref="Sessions.SessionTable"/>).
/// </param>
/// <param name="LastId">The most recent session ID.</param>
/// <param name="Count">The number of stored sessions, including expired ones that have not been deleted yet.</param>
/// <param name="ResponseBytes">The total size of the stored responses across all sessions, in bytes.</param>
/// <param name="NextExpiryUnixMs">The earliest time in the expiry index. No session can expire before this time.</param>
internal readonly record struct SessionState(long ClockUnixMs, ulong LastId, int Count, long ResponseBytes, long NextExpiryUnixMs)
{
    public const int EncodedLength = 36;

    public static readonly SessionState Initial = new(0, 0, 0, 0, long.MaxValue);

    public void Encode(Span<byte> target)
    {
        BinaryPrimitives.WriteInt64BigEndian(target, ClockUnixMs);
        BinaryPrimitives.WriteUInt64BigEndian(target[8..], LastId);
        BinaryPrimitives.WriteInt32BigEndian(target[16..], Count);
        BinaryPrimitives.WriteInt64BigEndian(target[20..], ResponseBytes);
        BinaryPrimitives.WriteInt64BigEndian(target[28..], NextExpiryUnixMs);
    }

    public static SessionState Decode(ReadOnlySpan<byte> record) => new(
        BinaryPrimitives.ReadInt64BigEndian(record),
        BinaryPrimitives.ReadUInt64BigEndian(record[8..]),
        BinaryPrimitives.ReadInt32BigEndian(record[16..]),
        BinaryPrimitives.ReadInt64BigEndian(record[20..]),
        BinaryPrimitives.ReadInt64BigEndian(record[28..]));
}
