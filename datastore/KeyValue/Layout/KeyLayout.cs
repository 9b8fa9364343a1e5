// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Text;

namespace Raft.KeyValue.Layout;

/// <summary>
/// The key layout of the ordered store. The first byte selects the keyspace; numbers are big-endian, so that they sort correctly.
/// </summary>
/// <remarks>
/// <code>
///   H  main revision, sub revision               history: each change to a key, with the version that it replaced
///   k  user key                                  the current version of each live key
///   d  user key                                  the tombstone of each deleted key, until the deletion is compacted
///   V  main revision, sub revision               each key-value pair with a large value
///   c                                            the progress of the conversion from format 4
///   i  escaped user key, main and sub revision   history index: every 16th change to a key
///   m  name                                      the state record, alarms, the enabled downgrade, the standby's records
///   n  name                                      node metadata: applied index, configuration, members
///   s  session                                   client sessions
///   a  session, sequence                         stored session responses
///   e  unix ms, session                          session expiry index
///   l  lease                                     time to live of each lease, and a lower bound for its keys
///   L  lease, user key                           keys that are attached to a lease
///   u  u or r, name                              users and roles
///   q  prefix                                    quotas and their counters
///   t  inverted revision                         the times of the revisions, newest first
/// </code>
/// <para>
/// Current versions are separate from the history. Reading a key is therefore a single lookup, which a Bloom filter answers for missing
/// keys, and a range scan visits each key once, however many versions it has. The trade-off is that a replaced version is written a
/// second time, to the history. Versions only refer to large values, so those are written once, and read only on request.
/// </para>
/// <para>
/// The history is an undo log: a version contains the position of the change that created it, and that change contains the previous
/// version. The versions of a key thus form a linked list, starting with the current one. The index limits the number of steps to an old
/// version. Because the history is append-only, writing and compacting it costs the ordered store half as much as a history that
/// is sorted by key.
/// </para>
/// <para>
/// The history keyspace sorts first. Each file that RocksDB flushes therefore starts at a recent change, so the older
/// part of the history does not overlap with new files, and RocksDB compactions do not rewrite it.
/// </para>
/// <para>
/// Format 4 lacks <c>d</c> and <c>V</c>: its tombstones are in <c>k</c>, and its versions contain all values. Such records remain
/// valid in format 5, so a store works at every stage of its conversion.
/// </para>
/// </remarks>
internal static class KeyLayout
{
    public const byte Current = (byte)'k';
    public const byte Deleted = (byte)'d';
    public const byte Values = Ports.IOrderedStore.ValueKeyspace;
    public const byte Changes = Ports.IOrderedStore.HistoryKeyspace;
    public const byte Index = (byte)'i';
    public const byte Meta = (byte)'m';
    public const byte Node = (byte)'n';
    public const byte Sessions = (byte)'s';
    public const byte Responses = (byte)'a';
    public const byte Expiries = (byte)'e';
    public const byte Leases = (byte)'l';
    public const byte Attachments = (byte)'L';
    public const byte Auth = (byte)'u';
    public const byte Quotas = (byte)'q';
    public const byte Times = (byte)'t';

    public const int ChangeLength = 1 + PositionLength;

    private const byte Escape = 0x00;
    private const byte EscapedZero = 0xFF;
    private const byte EndOfKey = 0x00;
    private const int PositionLength = sizeof(long) + sizeof(int);

    /// <summary>The key of <see cref="StoreState"/>.</summary>
    public static readonly ReadOnlyMemory<byte> State = "mstate"u8.ToArray();

    /// <summary>The key under which an incomplete conversion stores the next key that it has to examine.</summary>
    public static readonly ReadOnlyMemory<byte> Conversion = "c"u8.ToArray();

    /// <summary>The key prefix for active alarms. It is followed by the alarm type and the member ID.</summary>
    public static readonly ReadOnlyMemory<byte> AlarmPrefix = "malarm/"u8.ToArray();

    /// <summary>The key that stores the target version while a downgrade is enabled.</summary>
    public static readonly ReadOnlyMemory<byte> Downgrade = "mdowngrade"u8.ToArray();

    /// <summary>The key of the state of a standby or of a frozen source.</summary>
    public static readonly ReadOnlyMemory<byte> Standby = "mstandby"u8.ToArray();

    /// <summary>The key prefix for users. It is followed by the user name.</summary>
    public static readonly ReadOnlyMemory<byte> UserPrefix = "uu"u8.ToArray();

    /// <summary>The key prefix for roles. It is followed by the role name.</summary>
    public static readonly ReadOnlyMemory<byte> RolePrefix = "ur"u8.ToArray();

    /// <summary>Returns the exclusive end of a keyspace.</summary>
    public static byte[] EndOf(byte keyspace) => [(byte)(keyspace + 1)];

    /// <summary>Returns the smallest store key after that of a user key, which is the exclusive end of a range up to that key.</summary>
    public static byte[] After(byte keyspace, ReadOnlySpan<byte> userKey) => [keyspace, .. userKey, 0];

    public static byte[] CurrentKey(ReadOnlySpan<byte> userKey) => Prefixed(Current, userKey);

    public static byte[] NodeKey(ReadOnlySpan<byte> name) => Prefixed(Node, name);

    public static int IndexLength(ReadOnlySpan<byte> userKey) => 1 + userKey.Length + userKey.Count(Escape) + 2 + PositionLength;

    /// <summary>
    /// Writes a history index key. Zero bytes in the user key are escaped (00 becomes 00 FF), and 00 00 terminates the key. The terminator
    /// sorts before the remaining bytes of any longer key with the same prefix, so the encoded keys sort by user key first and by position
    /// second.
    /// </summary>
    public static void WriteIndex(Span<byte> target, ReadOnlySpan<byte> userKey, ChangePosition position)
    {
        target[0] = Index;
        var length = 1;
        foreach (var value in userKey)
        {
            target[length++] = value;
            if (value == Escape)
                target[length++] = EscapedZero;
        }

        target[length++] = Escape;
        target[length++] = EndOfKey;
        WritePosition(target[length..], position);
    }

    public static byte[] IndexKey(ReadOnlySpan<byte> userKey, ChangePosition position)
    {
        var key = new byte[IndexLength(userKey)];
        WriteIndex(key, userKey, position);
        return key;
    }

    public static void WriteChange(Span<byte> target, ChangePosition position, byte keyspace = Changes)
    {
        target[0] = keyspace;
        WritePosition(target[1..], position);
    }

    public static byte[] ChangeKey(ChangePosition position, byte keyspace = Changes)
    {
        var key = new byte[ChangeLength];
        WriteChange(key, position, keyspace);
        return key;
    }

    public static byte[] ValueKey(ChangePosition position) => ChangeKey(position, Values);

    /// <summary>Decodes the position at the end of a history key or history index key.</summary>
    public static ChangePosition PositionOf(ReadOnlySpan<byte> key)
    {
        var position = key[^PositionLength..];
        return new(BinaryPrimitives.ReadInt64BigEndian(position), BinaryPrimitives.ReadInt32BigEndian(position[sizeof(long)..]));
    }

    public static byte[] TimeKey(long revision) => Numbered(Times, (ulong)~revision);

    public static long RevisionOf(ReadOnlySpan<byte> timeKey) => ~BinaryPrimitives.ReadInt64BigEndian(timeKey[1..]);

    /// <summary>Returns the key of the part of a source's revision that follows this many changes.</summary>
    public static byte[] StagedKey(long offset) => [.. Standby.Span, .. Numbered((byte)'/', (ulong)offset)];

    public static byte[] SessionKey(ulong session) => Numbered(Sessions, session);

    public static byte[] ResponseKey(ulong session, ulong sequence) => Numbered(Responses, session, sequence);

    public static byte[] ExpiryKey(long unixMs, ulong session) => Numbered(Expiries, (ulong)unixMs, session);

    public static (long UnixMs, ulong Session) ExpiryOf(ReadOnlySpan<byte> expiryKey) => (
        BinaryPrimitives.ReadInt64BigEndian(expiryKey[1..]), BinaryPrimitives.ReadUInt64BigEndian(expiryKey[(1 + sizeof(long))..]));

    public static byte[] LeaseKey(long lease) => Numbered(Leases, (ulong)lease);

    public static long LeaseOf(ReadOnlySpan<byte> leaseKey) => BinaryPrimitives.ReadInt64BigEndian(leaseKey[1..]);

    public static byte[] AttachedKey(long lease, ReadOnlySpan<byte> userKey) => [.. Numbered(Attachments, (ulong)lease), .. userKey];

    /// <summary>Returns the exclusive end of a lease's attached keys.</summary>
    public static byte[] AttachedKeysEnd(long lease) => lease == -1 ? [Attachments + 1] : Numbered(Attachments, (ulong)lease + 1);

    public static byte[] UserKey(string name) => [.. UserPrefix.Span, .. Encoding.UTF8.GetBytes(name)];

    public static byte[] RoleKey(string name) => [.. RolePrefix.Span, .. Encoding.UTF8.GetBytes(name)];

    private static byte[] Numbered(byte keyspace, params ReadOnlySpan<ulong> numbers)
    {
        var key = new byte[1 + (numbers.Length * sizeof(ulong))];
        key[0] = keyspace;
        for (var i = 0; i < numbers.Length; i++)
            BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(1 + (i * sizeof(ulong))), numbers[i]);
        return key;
    }

    private static void WritePosition(Span<byte> target, ChangePosition position)
    {
        BinaryPrimitives.WriteInt64BigEndian(target, position.Main);
        BinaryPrimitives.WriteInt32BigEndian(target[sizeof(long)..], position.Sub);
    }

    public static byte[] Prefixed(byte keyspace, ReadOnlySpan<byte> rest)
    {
        var key = new byte[1 + rest.Length];
        WritePrefixed(key, keyspace, rest);
        return key;
    }

    public static void WritePrefixed(Span<byte> target, byte keyspace, ReadOnlySpan<byte> rest)
    {
        target[0] = keyspace;
        rest.CopyTo(target[1..]);
    }
}
