// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Members;
using Raft.Client.Reading;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Agent.Mirroring;

/// <summary>
/// Synchronizes the target's keys with a source range, ignoring leases. Only the differences are written, so a retry does not repeat the
/// writes of an interrupted copy.
/// </summary>
/// <remarks>
/// Each page is read at the source's current revision, so compactions do not disturb the copy. After each page, the watch brings all keys
/// to that revision. The target therefore ends with the source's state at the revision of the last page.
/// </remarks>
internal sealed class KeyCopy(ClusterCalls source, ClusterCalls target, MirrorWriter writer, ChangeFollower changes)
{
    /// <param name="onPair">Called for each key of the source.</param>
    /// <returns>False if a compaction has overtaken the watch.</returns>
    public async Task<bool> RunAsync(KeyInterval range, Action<Pair>? onPair)
    {
        // The watch must exist before the first page is read, so that it reports every later change.
        if (!await changes.FollowAsync(until: 0))
            return false;

        var start = KeyInterval.All.Start;
        await foreach (var page in source.ReadPagesAsync(range))
        {
            var end = page.More ? KeyInterval.After(page.Kvs[^1].Key) : KeyInterval.All.End;
            var (pairs, own) = (page.Kvs.ToAsyncEnumerable().Where(IsData), target.ReadRangeAsync(new(start, end)).Where(IsData));
            await foreach (var (wanted, existing) in KeyComparison.AlignAsync(pairs, own))
                await CopyAsync(wanted, existing, onPair);

            // The watch may change the same keys, and the next page is compared with the result.
            await writer.CommitAsync();
            if (!await changes.FollowAsync(until: page.Header.Revision))
                return false;
            start = end;
        }

        return true;
    }

    private static bool IsData(Pair pair) => pair.Key != MirrorCheckpoint.Key;

    private async Task CopyAsync(Pair? wanted, Pair? existing, Action<Pair>? onPair)
    {
        if (wanted is null)
        {
            await writer.AddAsync(MirrorWriter.Delete(existing!.Key));
            return;
        }

        onPair?.Invoke(wanted);
        if (existing is not { Lease: 0 } || existing.Value != wanted.Value)
            await writer.AddAsync(MirrorWriter.Put(wanted.Key, wanted.Value));
    }
}
