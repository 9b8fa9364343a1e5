// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using Raft.Agent.Layout;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.Restoring;

/// <summary>Returns each archived entry after a backup exactly once and in order, and throws if it cannot.</summary>
internal sealed class ChainReader(BackupRepository repository, BackupSafeguards safeguards, StoredBackup backup, LogChain chain)
{
    /// <summary>The position after the last returned entry. Null before the first segment, because a backup has no chain hash.</summary>
    private ChainPosition? _position;

    private ulong Index => _position?.Index ?? backup.Manifest.LogIndex;

    /// <summary>Like <see cref="ReadAsync"/>, but returns nothing if no chain continues the backup.</summary>
    public static IAsyncEnumerable<IReadOnlyList<RaftEntry>> ReadAfter(
        BackupRepository repository, BackupSafeguards safeguards, StoredBackup backup, LogChain? chain, ulong last,
        CancellationToken cancellationToken) => chain is null
        ? AsyncEnumerable.Empty<IReadOnlyList<RaftEntry>>()
        : new ChainReader(repository, safeguards, backup, chain).ReadAsync(last, cancellationToken);

    /// <summary>Reads up to an index or to the end of the chain, one segment at a time.</summary>
    public async IAsyncEnumerable<IReadOnlyList<RaftEntry>> ReadAsync(
        ulong last, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var needed = chain.Segments.Where(segment => segment.Name.Last > Index && segment.Name.First <= last);
        await using var downloads = new SegmentDownloads(repository, needed, cancellationToken);
        var later = new Queue<SegmentName>(chain.Segments.Select(static segment => segment.Name));
        List<SegmentName> candidates = [];
        while (Index < Math.Min(last, chain.Last))
        {
            while (later.TryPeek(out var next) && next.First <= Index + 1)
                candidates.Add(later.Dequeue());
            candidates.RemoveAll(candidate => candidate.Last <= Index);
            if (candidates.Count == 0)
            {
                var missing = later.Peek() with { First = Index + 1, Last = later.Peek().First - 1, Checksum = "*" };
                throw CannotContinue(new AgentFailure(AgentFailureReason.BackupDamaged, $"{missing} is missing."));
            }

            yield return [.. (await ReadAnyAsync(candidates, downloads)).TakeWhile(entry => entry.Index <= last)];
        }
    }

    /// <summary>
    /// Reads the first readable candidate segment. Concurrent archivers write overlapping segments, so an intact segment can replace an
    /// unreadable one.
    /// </summary>
    private async Task<IEnumerable<RaftEntry>> ReadAnyAsync(List<SegmentName> candidates, SegmentDownloads downloads)
    {
        AgentFailure? failure = null;
        foreach (var name in candidates.OrderByDescending(static name => name.Last))
        {
            try
            {
                return Continue(name, await downloads.ReadAsync(name));
            }
            catch (Exception error) when (error.IsUnreadableObject())
            {
                failure ??= error.ToFailure();
            }
        }

        throw CannotContinue(failure!);
    }

    private IEnumerable<RaftEntry> Continue(SegmentName name, ArchiveSegment segment)
    {
        var overlap = (int)(Index - segment.Previous.Index);
        var junction = segment.Previous.Advance(segment.Entries.Take(overlap));
        if (_position is null ? junction.Term != backup.Manifest.Term : !safeguards.ContinuesChain(_position, junction))
            throw ObjectFormat.Damaged(name.ToString(), $"it belongs to another history than the entries up to index {Index}");

        _position = junction.Advance(segment.Entries.Skip(overlap));
        return segment.Entries.Skip(overlap);
    }

    private AgentException CannotContinue(AgentFailure failure) =>
        new(failure.Reason, $"{failure.Message.TrimEnd('.')}. Restore to log index {Index} or earlier.") { ReachableIndex = Index };
}
