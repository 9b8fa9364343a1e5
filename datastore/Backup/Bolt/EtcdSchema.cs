// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;

namespace Raft.Backup.Bolt;

/// <summary>The buckets and keys in etcd's database (etcd: <c>server/storage/schema</c>). Numbers are big-endian.</summary>
internal static class EtcdSchema
{
    public const string KeyBucket = "key";
    public const string MetaBucket = "meta";
    public const string LeaseBucket = "lease";
    public const string AuthBucket = "auth";
    public const string UserBucket = "authUsers";
    public const string RoleBucket = "authRoles";
    public const string MemberBucket = "members";

    /// <summary>This server's own bucket. It exists only if there are quotas, and etcd ignores it.</summary>
    public const string QuotaBucket = "raftQuotasV1";

    /// <summary>The length of an encoded revision. A tombstone adds one byte.</summary>
    public const int RevisionBytes = 17;

    private const byte Separator = (byte)'_';
    private const byte TombstoneMark = (byte)'t';

    /// <summary>Further buckets about the members. They do not apply to a restored cluster, but etcd's tools expect them.</summary>
    public static IEnumerable<string> ClusterBuckets => ["alarm", "cluster", "members_removed"];

    public static ReadOnlySpan<byte> FinishedCompaction => "finishedCompactRev"u8;

    public static ReadOnlySpan<byte> ScheduledCompaction => "scheduledCompactRev"u8;

    public static ReadOnlySpan<byte> AuthEnabled => "authEnabled"u8;

    public static ReadOnlySpan<byte> AuthRevision => "authRevision"u8;

    public static byte[] EncodeNumber(long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }

    public static long DecodeNumber(ReadOnlySpan<byte> bytes) => bytes.Length == sizeof(long)
        ? BinaryPrimitives.ReadInt64BigEndian(bytes)
        : throw new InvalidDataException($"A number must have {sizeof(long)} bytes, got {bytes.Length}.");

    /// <summary>Encodes a revision: i64 main revision, an underscore, i64 sub revision, and the letter t for a tombstone.</summary>
    /// <param name="buffer">Memory for the result, or null to allocate it.</param>
    public static ReadOnlyMemory<byte> EncodeRevision(long main, int sub = 0, bool isTombstone = false, byte[]? buffer = null)
    {
        var bytes = buffer ?? new byte[RevisionBytes + 1];
        BinaryPrimitives.WriteInt64BigEndian(bytes, main);
        bytes[8] = Separator;
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(9), sub);
        bytes[RevisionBytes] = TombstoneMark;
        return bytes.AsMemory(0, isTombstone ? RevisionBytes + 1 : RevisionBytes);
    }

    public static (long Main, int Sub, bool IsTombstone) DecodeRevision(ReadOnlySpan<byte> bytes)
    {
        var isTombstone = bytes.Length == RevisionBytes + 1 && bytes[^1] == TombstoneMark;
        return (isTombstone || bytes.Length == RevisionBytes) && bytes[8] == Separator
            && DecodeNumber(bytes[9..RevisionBytes]) is >= 0 and < int.MaxValue and var sub
                ? (DecodeNumber(bytes[..8]), (int)sub, isTombstone)
                : throw new InvalidDataException("A revision is malformed.");
    }
}
