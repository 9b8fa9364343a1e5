// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.KeyValue.Tests;

/// <summary>Interleaves the steps of compactions with everything else that can happen to a store, and checks it after each.</summary>
[Trait("Cases", "scaled")]
public sealed class SweepModelTests
{
    private const int Seeds = 150;

    [Fact]
    public void A_store_equals_the_model_at_every_step_of_a_sweep()
    {
        var keyspaces = Enumerable.Range(0, RandomCases.Scale(Seeds)).SelectMany(seed => Run(seed, mayWriteRanges: true)).ToHashSet();
        Assert.Equal("HLVdk", string.Concat(keyspaces.Order()));
    }

    [Fact]
    public void Below_the_cluster_version_the_same_sweep_writes_no_range() =>
        Assert.Empty(Enumerable.Range(0, RandomCases.Scale(Seeds / 3)).SelectMany(seed => Run(seed, mayWriteRanges: false)));

    [Theory]
    [InlineData('H')]
    [InlineData('V')]
    [InlineData('d')]
    [InlineData('k')]
    [InlineData('L')]
    public void A_range_that_is_one_key_too_long_is_noticed(char keyspace) => Assert.Contains(
        Enumerable.Range(0, Seeds), seed => Record.Exception(() => Run(seed, mayWriteRanges: true, tooLongIn: keyspace)) is not null);

    private static HashSet<char> Run(int seed, bool mayWriteRanges, char? tooLongIn = null)
    {
        var random = new Random(seed);
        var (model, upgradeAt) = (new HistoryModel(random), random.Next(3) == 0 ? random.Next(60) : 0);
        var sizes = RandomSizes.Draw(random) with { SingleDeletesMax = random.Next(3), LookupsPerSeek = random.Next(2) };
        using var member = new SweptMember(model.Log, sizes, upgradeAt, mayWriteRanges) { TooLongIn = tooLongIn };
        using var peer = new SweptMember(model.Log, sizes, upgradeAt, mayWriteRanges);
        using var unswept = new SweptMember(model.Log, StoreSizes.Default, upgradeAt, mayWriteRanges: false);
        Array.ForEach([member, peer, unswept], one => one.CatchUp());

        var views = new Queue<(StoreView View, Expected Expected)>();
        var expected = Expect(model, unswept);
        Action<Action>? marking = null;
        for (var step = 0; step < 120; step++)
        {
            switch (random.Next(24))
            {
                case < 7:
                    for (var count = random.Next(1, 4); count > 0; count--)
                        model.AddRandomCommands();
                    Array.ForEach([member, peer, unswept], one => one.CatchUp());
                    peer.Store.CompactStep(random.Next(1, 8));
                    expected = Expect(model, unswept);
                    break;
                case 7:
                    member.Convert(keysMax: random.Next(1, 6));
                    break;
                case 8:
                    member.Crash(lostBatches: random.Next(4));
                    marking = null;
                    break;
                case 9:
                    member.Install(peer);
                    break;
                case 10:
                    views.Enqueue((member.Store.OpenView(), expected));
                    break;
                case 11:
                    member.MeasureSize();
                    break;
                case var _ when marking is not null:
                    marking(static () => { });
                    marking = null;
                    break;
                case var _ when member.Store.NeedsMarking:
                    marking = member.Store.BeginMarking();
                    break;
                case var _ when member.Store.HasCompactionWork:
                    member.Store.CompactStep(random.Next(1, 8));
                    break;
                default:
                    continue;
            }

            Verify(member.Store.OpenView(), expected);
            Assert.Equal(member.ReportedBytes ?? member.ActualBytes, member.ActualBytes);
        }

        foreach (var (view, earlier) in views)
            Verify(view, earlier);
        VerifyThatNothingLeaks(model, member, unswept);
        return member.RangeKeyspaces;
    }

    private static Expected Expect(HistoryModel model, SweptMember unswept)
    {
        using var view = unswept.Store.OpenView();
        var oldest = Math.Max(1, model.Compacted);
        long[] revisions = [oldest, (oldest + model.Revision) / 2, model.Revision];
        return new(revisions.Distinct().ToDictionary(revision => revision, model.PairsAt), model.Watch(), view.HashState(_ => { }));
    }

    /// <summary>Checks and closes a view.</summary>
    private static void Verify(StoreView view, Expected expected)
    {
        using (view)
        {
            var (all, current) = (Bytes("\0"), expected.Pairs[view.Revision]);
            foreach (var (revision, pairs) in expected.Pairs)
                AssertSame(pairs, view.Range(new() { Key = all, RangeEnd = all, Revision = revision }).Response!.Kvs);
            for (var lease = 1; lease <= HistoryModel.Leases; lease++)
                Assert.Equal(current.Where(pair => pair.Lease == lease).Select(pair => pair.Key.ToByteArray()), view.LeaseKeys(lease));
            AssertSame(expected.Events, Watch(view));
            Assert.Equal(expected.Hashes, view.HashState(_ => { }));

            // These two read further values, and must not miss one.
            Assert.NotNull(view.ListChanges(new() { Key = all, RangeEnd = all, Values = true }).Response);
            var totals = view.MeasureVersions(static () => { });
            Assert.Equal(totals.PairBytes, view.Versions(bytesMax: 200, static () => { }).Sum(version => version.Pair.Length));
        }
    }

    private static List<Event> Watch(StoreView view) => view.Replay(view.CompactedRevision);

    /// <summary>Completes the compaction. Exactly the records that a reader can still need must remain.</summary>
    private static void VerifyThatNothingLeaks(HistoryModel model, SweptMember member, SweptMember unswept)
    {
        foreach (var one in new[] { member, unswept })
        {
            while (one.Convert(keysMax: 100) || one.Store.HasCompactionWork)
                one.Store.CompactStep(3);
        }

        Assert.Equal(member.ReportedBytes ?? member.ActualBytes, member.ActualBytes);
        Assert.Equal(unswept.ActualBytes, member.ActualBytes);
        var recent = model.Changes.FindAll(pair => pair.ModRevision >= model.Compacted);
        var needed = recent.Union(model.PairsAt(model.Compacted)).ToList();
        Assert.Equal(recent.Count, KeysIn(KeyLayout.Changes).Count());
        Assert.Equal(
            recent.Select(pair => pair.Key).Distinct().Count() + model.PairsAt(model.Revision).Count(pair => !recent.Contains(pair)),
            KeysIn(KeyLayout.Current).Count() + KeysIn(KeyLayout.Deleted).Count());
        Assert.All(KeysIn(KeyLayout.Index), key => Assert.True(KeyLayout.PositionOf(key).Main >= model.Compacted));
        Assert.All(KeysIn(KeyLayout.Values), key => Assert.Contains(Pair.Parser.ParseFrom(member.Disk.Get(key)), needed));

        IEnumerable<byte[]> KeysIn(byte keyspace) => member.Disk.Content.Select(record => record.Key).Where(key => key[0] == keyspace);
    }

    /// <summary>The assertions of xunit are too slow for this many comparisons, so they only describe a failure.</summary>
    private static void AssertSame<T>(IEnumerable<T> expected, IEnumerable<T> actual)
    {
        if (!expected.SequenceEqual(actual))
            Assert.Equal(expected, actual);
    }

    private sealed record Expected(Dictionary<long, List<Pair>> Pairs, List<Event> Events, StateHashes Hashes);
}
