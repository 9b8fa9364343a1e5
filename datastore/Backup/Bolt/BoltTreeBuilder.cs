// SPDX-License-Identifier: Apache-2.0

namespace Raft.Backup.Bolt;

/// <summary>
/// Builds a B+ tree bottom-up from sorted entries and keeps about one page per level in memory. Pages get consecutive IDs in the order of
/// their completion, so children precede their parent and the root is last.
/// </summary>
internal sealed class BoltTreeBuilder
{
    /// <summary>Minimum number of elements per page. bbolt panics during a later deletion if a branch has only one child.</summary>
    private const int ElementsMin = 2;

    /// <summary>The elements that are not yet part of a page, starting with the leaf level.</summary>
    private readonly List<Level> _levels = [new()];

    private readonly Queue<BoltPage> _completed = new();
    private long _nextId;

    private BoltTreeBuilder(long firstId) => _nextId = firstId;

    public static IEnumerable<BoltPage> Build(IEnumerable<BoltElement> entries, long firstId)
    {
        var tree = new BoltTreeBuilder(firstId);
        foreach (var entry in entries)
        {
            tree.Add(0, entry);
            while (tree._completed.TryDequeue(out var page))
                yield return page;
        }

        for (var height = 0; height < tree._levels.Count; height++)
            tree.CompletePage(height, tree._levels[height].Elements.Count, isRoot: height == tree._levels.Count - 1);
        foreach (var page in tree._completed)
            yield return page;
    }

    private void Add(int height, BoltElement element)
    {
        if (height == _levels.Count)
            _levels.Add(new());
        var level = _levels[height];
        var wasFull = level.Bytes > BoltPage.Bytes;
        level.Elements.Add(element);
        level.Bytes += element.EncodedBytes;

        // Hold back one element before completing a page, so that the last page of the level has enough elements.
        if (wasFull && level.Elements.Count >= 2 * ElementsMin)
            CompletePage(height, level.Elements.Count - ElementsMin, isRoot: false);
    }

    private void CompletePage(int height, int count, bool isRoot)
    {
        var level = _levels[height];
        var page = new BoltPage(_nextId, height == 0 ? BoltPageKind.Leaf : BoltPageKind.Branch, level.Elements[..count]);
        level.Elements.RemoveRange(0, count);
        level.Bytes -= page.Elements.Sum(static element => element.EncodedBytes);
        _nextId += page.PageCount;
        _completed.Enqueue(page);
        if (!isRoot)
            Add(height + 1, new(page.Elements[0].Key, default, Child: page.Id));
    }

    private sealed class Level
    {
        public List<BoltElement> Elements { get; } = [];

        public int Bytes { get; set; } = BoltPage.HeaderBytes;
    }
}
