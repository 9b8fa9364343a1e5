// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Google.Protobuf.Collections;
using Raft.KeyValue.Layout;

namespace Raft.KeyValue;

/// <summary>The keys that a revocation, or one batch of it, has deleted. No response contains them.</summary>
/// <param name="First">The first few keys, in order.</param>
public sealed record RevokedKeys(long Revision, int Count, RepeatedField<ByteString> First, ByteString Last)
{
    private const int ListedMax = 16;

    /// <summary>Returns null if there are no deletions.</summary>
    internal static RevokedKeys? Of(long revision, ReadOnlySpan<StoreEvent> deletions)
    {
        if (deletions.IsEmpty)
            return null;

        var first = new RepeatedField<ByteString>();
        foreach (var deletion in deletions[..Math.Min(deletions.Length, ListedMax)])
            first.Add(KeyOf(deletion));
        return new(revision, deletions.Length, first, deletions.Length > ListedMax ? KeyOf(deletions[^1]) : first[^1]);
    }

    private static ByteString KeyOf(StoreEvent deletion) => ByteString.CopyFrom(new StoredPair(deletion.Pair.Span).Key);
}
