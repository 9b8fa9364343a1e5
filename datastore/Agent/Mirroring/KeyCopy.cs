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
        await foreach (var (wanted, existing) in KeyComparison.AlignAsync(source, target.ReadRangeAsync(MirroredRange.All, revision: 0)))
        {
            if (wanted is null)
            {
                await writer.AddAsync(MirrorWriter.Delete(existing!.Key));
                continue;
            }

            onPair?.Invoke(wanted);
            if (existing is not { Lease: 0 } || existing.Value != wanted.Value)
                await writer.AddAsync(MirrorWriter.Put(wanted.Key, wanted.Value));
        }

        await writer.CommitAsync();
    }
}
