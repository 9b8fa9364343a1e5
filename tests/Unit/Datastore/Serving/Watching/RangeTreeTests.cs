// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using Google.Protobuf;
using Raft.Serving.Watching;

namespace Raft.Serving.Tests.Watching;

public sealed class RangeTreeTests
{
    private readonly RangeTree _tree = new();

    [Fact]
    public void Finds_the_same_ranges_as_a_scan_while_ranges_come_and_go()
    {
        var (random, model) = (new Random(1), new Dictionary<WatchedRange, Watcher>());
        for (var step = 0; step < 3_000; step++)
        {
            var range = new WatchedRange(Key(random.Next(30)), random.Next(20) == 0 ? null : Key(random.Next(30)), IsSingleKey: false);
            if (model.Remove(range))
                _tree.Remove(range);
            else
                _tree.Add(range, [model[range] = (Watcher)RuntimeHelpers.GetUninitializedObject(typeof(Watcher))]);

            var (key, found) = (Key(random.Next(31)), new List<Watcher>());
            _tree.Find(key.Span, found);
            var expected = model.Where(one => one.Key.Contains(key.Span)).Select(one => one.Value).ToHashSet();
            Assert.True(expected.Count == found.Count && expected.SetEquals(found), $"step {step}");
        }
    }

    [Fact]
    public void Stays_shallow_if_ranges_come_and_go_in_order()
    {
        var ranges = Enumerable.Range(0, 30_000).Select(number => new WatchedRange(Key(number), Key(number + 1), false)).ToList();
        ranges.ForEach(range => _tree.Add(range, []));
        Assert.InRange(_tree.Height, 15, 21);

        ranges[..^100].ForEach(_tree.Remove);
        Assert.InRange(_tree.Height, 7, 9);
    }

    private static ByteString Key(int number) => ByteString.CopyFromUtf8($"{number:D5}");
}
