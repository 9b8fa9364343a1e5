// SPDX-License-Identifier: Apache-2.0

using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Agent.Mirroring;

/// <summary>
/// Synchronizes the target's keys with a source range as of one revision, ignoring leases. Only the differences are written, so a retry
/// does not repeat the writes of an interrupted copy.
/// </summary>
internal static class KeyCopy
{
    /// <param name="source">The source's keys, sorted.</param>
    /// <param name="onPair">Called for each key of the source.</param>
    public static async Task RunAsync(IAsyncEnumerable<Pair> source, MirrorConnection target, MirrorWriter writer, Action<Pair>? onPair)
    {
        await writer.CommitAsync(writer.Checkpoint with { IsCopied = false });
        await using var existing = target.ReadRangeAsync(MirroredRange.All, revision: 0).GetAsyncEnumerator();
        var hasExisting = await existing.MoveNextAsync();
        await foreach (var pair in source)
        {
            onPair?.Invoke(pair);
            var isEqual = false;
            while (hasExisting && existing.Current.Key.Span.SequenceCompareTo(pair.Key.Span) <= 0)
            {
                if (existing.Current.Key == pair.Key)
                    isEqual = existing.Current.Value == pair.Value && existing.Current.Lease == 0;
                else
                    await writer.AddAsync(MirrorWriter.Delete(existing.Current.Key));
                hasExisting = await existing.MoveNextAsync();
            }

            if (!isEqual)
                await writer.AddAsync(MirrorWriter.Put(pair.Key, pair.Value));
        }

        for (; hasExisting; hasExisting = await existing.MoveNextAsync())
            await writer.AddAsync(MirrorWriter.Delete(existing.Current.Key));
        await writer.CommitAsync();
    }
}
