// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Security.Cryptography;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;

namespace Raft.KeyValue.Maintenance;

/// <summary>
/// Extends the <see cref="HistoryHash"/> to the state that has no history: leases, sessions, users, roles, alarms and quotas. The hash is
/// the same on all members that have applied the same commands. It omits the membership, which a restore replaces.
/// </summary>
internal static class CompleteStateHash
{
    private static ReadOnlySpan<byte> Keyspaces =>
    [
        KeyLayout.Leases, KeyLayout.Attachments, KeyLayout.Sessions, KeyLayout.Responses, KeyLayout.Expiries, KeyLayout.Auth,
        KeyLayout.Meta, KeyLayout.Quotas,
    ];

    public static byte[] Compute(IStateReader reader, StoreState state, uint historyHash, Action<int> read)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Append(hash, historyHash);
        // The hash must not depend on the compaction progress or on the format.
        Append(hash, (state with { NextCompaction = default, Format = StoreState.InitialFormat }).Encode());
        using var cursor = reader.OpenCursor();
        foreach (var keyspace in Keyspaces)
        {
            for (var hasCurrent = cursor.SeekAtOrAfter([keyspace]); hasCurrent && cursor.Key[0] == keyspace; hasCurrent = cursor.MoveNext())
            {
                if (cursor.Key.SequenceEqual(KeyLayout.State.Span))
                    continue;
                read(cursor.Key.Length + cursor.Value.Length);
                Append(hash, cursor.Key);
                Append(hash, cursor.Value);
            }
        }

        return hash.GetHashAndReset();
    }

    private static void Append(IncrementalHash hash, ReadOnlySpan<byte> bytes)
    {
        Append(hash, (uint)bytes.Length);
        hash.AppendData(bytes);
    }

    private static void Append(IncrementalHash hash, uint number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, number);
        hash.AppendData(bytes);
    }
}
