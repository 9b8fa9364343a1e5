// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using Raft.KeyValue;
using Raft.Serving;

namespace Raft.Node;

/// <summary>
/// Marks restored data whose revision must still jump (see <see cref="Protocol.RevisionJump"/>). Members restore a file at different
/// times, so only a log entry can give all of them the same revision.
/// </summary>
/// <remarks>The mark is the restored revision. The jump compacts the store beyond it, so the mark never has to be removed.</remarks>
public static class PendingJump
{
    private static ReadOnlySpan<byte> Key => "jump"u8;

    public static bool IsPending(ConcurrentStore store)
    {
        using var view = store.OpenView();
        return view.GetNodeValue(Key) is { } mark && view.CompactedRevision <= BinaryPrimitives.ReadInt64BigEndian(mark);
    }

    internal static void Mark(StoreTransaction transaction)
    {
        var mark = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(mark, transaction.Revision);
        transaction.PutNodeValue(Key, mark);
    }
}
