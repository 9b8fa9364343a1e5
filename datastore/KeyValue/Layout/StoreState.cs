// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using Raft.KeyValue.Ports;

namespace Raft.KeyValue.Layout;

/// <summary>The alarm types that are active for at least one member. They are checked on every write.</summary>
[Flags]
internal enum ActiveAlarms : byte
{
    None = 0,
    NoSpace = 1,
    Corrupt = 2,
}

/// <summary>The state record: a single value that holds the store metadata needed by most commands.</summary>
/// <param name="CompactedRevision">The oldest revision that can be read, or -1 before the first compaction.</param>
/// <param name="NextCompaction">
/// The first change that no <see cref="Compacting.Sweep"/> has processed. It differs between members, so responses must not depend on it.
/// </param>
/// <param name="Alarms">The active alarms.</param>
/// <param name="Sessions">The state of client sessions.</param>
/// <param name="Auth">The version of the users and roles.</param>
internal readonly record struct StoreState(
    long Revision, long CompactedRevision, ChangePosition NextCompaction, ActiveAlarms Alarms, SessionState Sessions, AuthVersion Auth)
{
    /// <summary>The highest revision that can be imported or set directly. The limit prevents later revisions from overflowing.</summary>
    public const long RevisionJumpMax = 1L << 61;

    /// <summary>The format version of <see cref="KeyLayout"/> and all records. Increment it with each incompatible change.</summary>
    public const byte LatestFormat = 5;

    /// <summary>The format of a store without this record. The first record of a cluster replaces it.</summary>
    public const byte InitialFormat = 4;

    /// <summary>Every record of format 3 is also valid in format 4, so the next write of this record completes the migration.</summary>
    private const byte OldestFormat = 3;

    private const int SessionsOffset = 30;
    private const int AuthOffset = SessionsOffset + SessionState.EncodedLength;
    private const int EncodedLength = AuthOffset + AuthVersion.EncodedLength;

    /// <summary>The state of an empty store. As in etcd, revisions start at 1.</summary>
    public static readonly StoreState Initial = new(1, -1, default, ActiveAlarms.None, SessionState.Initial, AuthVersion.Initial);

    /// <summary>Whether the store contains compacted versions that have not been deleted yet.</summary>
    public bool HasCompactionWork => CompactionEnd.IsAfter(NextCompaction);

    /// <summary>The position at which a compaction ends. It releases the large values that the compacted revision replaced.</summary>
    public ChangePosition CompactionEnd => SeparatesValues ? ChangePosition.EndOf(CompactedRevision) : new(CompactedRevision, 0);

    public byte Format { get; init; } = InitialFormat;

    /// <summary>Whether large values and tombstones are written to their own keyspaces.</summary>
    public bool SeparatesValues => Format > InitialFormat;

    /// <summary>Returns the state after a compaction request. The changes of the previous compacted revision are now obsolete.</summary>
    public StoreState CompactedTo(long revision) =>
        this with { CompactedRevision = revision, NextCompaction = NextCompaction with { Sub = 0 } };

    public static StoreState Read(IOrderedReader reader)
    {
        var record = reader.Get(KeyLayout.State.Span);
        Protocol.NewerDataException.ThrowIfAbove(LatestFormat, record is [var format, ..] ? format : 0, "The store has format");
        return record is null ? Initial : Decode(record);
    }

    public byte[] Encode()
    {
        var record = new byte[EncodedLength];
        record[0] = Format;
        BinaryPrimitives.WriteInt64BigEndian(record.AsSpan(1), Revision);
        BinaryPrimitives.WriteInt64BigEndian(record.AsSpan(9), CompactedRevision);
        BinaryPrimitives.WriteInt64BigEndian(record.AsSpan(17), NextCompaction.Main);
        BinaryPrimitives.WriteInt32BigEndian(record.AsSpan(25), NextCompaction.Sub);
        record[29] = (byte)Alarms;
        Sessions.Encode(record.AsSpan(SessionsOffset));
        Auth.Encode(record.AsSpan(AuthOffset));
        return record;
    }

    private static StoreState Decode(ReadOnlySpan<byte> record) => record.Length == EncodedLength && record[0] >= OldestFormat
        ? new(
            BinaryPrimitives.ReadInt64BigEndian(record[1..]),
            BinaryPrimitives.ReadInt64BigEndian(record[9..]),
            new(BinaryPrimitives.ReadInt64BigEndian(record[17..]), BinaryPrimitives.ReadInt32BigEndian(record[25..])),
            (ActiveAlarms)record[29],
            SessionState.Decode(record[SessionsOffset..]),
            AuthVersion.Decode(record[AuthOffset..]))
        {
            Format = Math.Max(record[0], InitialFormat),
        }
        : throw new InvalidDataException(
            $"Unsupported data format: expected version {LatestFormat} with {EncodedLength} bytes, got version "
            + $"{(record.IsEmpty ? 0 : record[0])} with {record.Length} bytes. Start the software version that wrote the data.");
}
