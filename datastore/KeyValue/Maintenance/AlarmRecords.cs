// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Maintenance;

/// <summary>The active alarms: one record for each type and member, sorted by type and member ID.</summary>
internal static class AlarmRecords
{
    private static int PrefixLength => KeyLayout.AlarmPrefix.Length;

    public static byte[] Key(AlarmType type, ulong memberId)
    {
        var key = new byte[PrefixLength + 1 + sizeof(ulong)];
        KeyLayout.AlarmPrefix.Span.CopyTo(key);
        key[PrefixLength] = (byte)type;
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(PrefixLength + 1), memberId);
        return key;
    }

    /// <summary>Returns the active alarms of a type, or all alarms if the type is NONE.</summary>
    public static List<AlarmMember> List(IStateReader reader, AlarmType type)
    {
        var alarms = new List<AlarmMember>();
        using var cursor = reader.OpenCursor();
        for (var hasCurrent = cursor.SeekAtOrAfter(KeyLayout.AlarmPrefix.Span);
            hasCurrent && cursor.Key.StartsWith(KeyLayout.AlarmPrefix.Span);
            hasCurrent = cursor.MoveNext())
        {
            var alarm = Decode(cursor.Key[PrefixLength..]);
            if (type == AlarmType.None || alarm.Alarm == type)
                alarms.Add(alarm);
        }

        return alarms;
    }

    /// <summary>Returns the types of all active alarms.</summary>
    public static ActiveAlarms Summarize(IStateReader reader)
    {
        var active = ActiveAlarms.None;
        foreach (var alarm in List(reader, AlarmType.None))
        {
            active |= alarm.Alarm switch
            {
                AlarmType.Nospace => ActiveAlarms.NoSpace,
                AlarmType.Corrupt => ActiveAlarms.Corrupt,
                _ => ActiveAlarms.None,
            };
        }

        return active;
    }

    private static AlarmMember Decode(ReadOnlySpan<byte> suffix) =>
        new() { Alarm = (AlarmType)suffix[0], MemberID = BinaryPrimitives.ReadUInt64BigEndian(suffix[1..]) };
}
