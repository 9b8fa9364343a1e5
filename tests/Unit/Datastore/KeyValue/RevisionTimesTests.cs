// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Commands;
using Raft.KeyValue.Writing;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;
using static Raft.KeyValue.Tests.TimedStore;

namespace Raft.KeyValue.Tests;

[Trait("Cases", "scaled")]
public sealed class RevisionTimesTests
{
    private readonly TimedStore _store = new();

    /// <summary>One store applies each command once. The other uses batches, loses its last commits, and installs snapshots.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(400)]
    [InlineData(600_000)]
    public async Task The_history_and_its_times_match_a_model(int skewMs)
    {
        for (var seed = 0; seed < RandomCases.Scale(12); seed++)
        {
            var (random, leader, member) = (new Random(seed), new TimedStore(), new TimedStore());
            var (model, durable, applied) = (new Model(random, skewMs), (Disk: member.Disk.Clone(), Applied: 0), 0);
            for (var round = 1; round <= 120; round++)
            {
                for (var count = random.Next(8); count > 0; count--)
                    leader.Commit(transaction => transaction.Apply(model.Next()));
                switch (random.Next(12))
                {
                    case 0:
                        durable = (member.Disk.Clone(), applied);
                        break;
                    case 1:
                        member.Disk.ReplaceWith(durable.Disk);
                        (member.Store, applied) = (new(member.Disk), durable.Applied);
                        break;
                    case 2:
                        member.Disk.ReplaceWith(leader.Disk);
                        member.Store.Reload();
                        applied = model.Log.Count;
                        break;
                }

                member.Commit(transaction => model.Log[applied..].ForEach(command => transaction.Apply(command)));
                member.Store.CompactStep(random.Next(1, 20));
                applied = model.Log.Count;
                if (round % 10 != 0)
                    continue;
                await model.AssertChangesAsync(member);
                model.AssertTimes(member);
                Assert.Equal((await leader.SearchAsync("")).ToText(), (await member.SearchAsync("")).ToText());
            }

            member.Apply(Start, new CompactionRequest { Revision = member.Store.Revision });
            while (member.Store.HasCompactionWork)
                member.Store.CompactStep(7);
            Assert.Equal(1, member.MomentCount);
        }
    }

    [Fact]
    public void The_table_is_sparse_and_changes_no_hash()
    {
        var plain = new TimedStore { RecordsTimes = false };
        for (var ms = 0; ms < 1000; ms++)
            Array.ForEach([plain, _store], store => store.Apply(Start + ms - (ms % 2 * 500), new PutRequest { Key = Bytes("a") }));

        Assert.Equal((0, 10), (plain.MomentCount, _store.MomentCount));
        Assert.Equal(plain.Read(view => view.HashState(_ => { })), _store.Read(view => view.HashState(_ => { })));
    }

    [Fact]
    public async Task Writes_from_before_the_upgrade_have_no_time_but_the_first_later_one_can_be_undone()
    {
        _store.RecordsTimes = false;
        Put(0, "a");
        Put(10_000, "b");
        _store.RecordsTimes = true;
        Put(60_000, "a");

        Assert.Equal(3, _store.Locate(Start + 30_000).Revision);
        Assert.True(_store.Locate(Start + 5000) is { Revision: 0, IsUndated: true, EarliestUnixMs: Start + 10_000 });
        Assert.Matches(@"(?s)4 +2023\S+ +Update.*3 +unknown +Create.*did not record", (await _store.SearchAsync("")).ToText());
    }

    [Fact]
    public void One_write_with_a_wrong_clock_does_not_affect_later_times()
    {
        foreach (var ms in (long[])[0, 30_000_000_000, -30_000_000_000, 10_000, 20_000])
            Put(ms, "a");
        Assert.Equal(5, _store.Locate(Start + 15_000).Revision);
    }

    [Fact]
    public async Task A_write_with_a_slow_clock_hides_no_later_change_from_a_rollback_or_the_history()
    {
        foreach (var ms in (long[])[0, 10_000, 20_000, -3_600_000, 30_000])
            Put(ms, "a");

        Assert.True(_store.Locate(Start + 15_000) is { Revision: 3, Candidates: [] });
        Assert.Equal(3, (await _store.SearchAsync("a", since: Start + 15_000)).Lines.Sum(line => line.Changes.Count));
    }

    [Fact]
    public async Task A_time_that_has_passed_twice_has_two_candidates_and_the_history_starts_at_the_first()
    {
        foreach (var ms in (long[])[0, 10_000, 20_000, 30_000, 5_000, 12_000, 18_000])
            Put(ms, "a");

        Assert.True(_store.Locate(Start + 15_000) is { Revision: 7, Candidates: [3, 7] });
        Assert.Equal(5, (await _store.SearchAsync("a", since: Start + 15_000)).Lines.Sum(line => line.Changes.Count));
    }

    [Fact]
    public void The_current_time_contradicts_a_last_write_with_a_fast_clock()
    {
        Put(0, "a");
        Put(3_600_000, "a");
        Assert.Equal([2, 3], _store.Read(view => view.Locate(new() { TimeUnixMs = Start + 15_000 }, null, Start + 20_000)).Candidates);
    }

    [Fact]
    public void The_current_time_keeps_an_old_write_with_a_fast_clock_out_of_the_recent_changes()
    {
        foreach (var ms in (long[])[0, 1_000, 3_600_000, 3_000, 4_000])
            Put(ms, "a");
        var request = new ListChangesRequest { Key = Bytes("a"), SinceUnixMs = Start + 8_000 };

        Assert.Empty(_store.Read(view => view.ListChanges(request, nowUnixMs: Start + 10_000).Response!).Changes);
    }

    [Fact]
    public void The_oldest_time_of_a_compacted_history_leaves_the_decision_to_the_archive()
    {
        foreach (var ms in (long[])[0, 10_000, 20_000, -3_600_000, 30_000, 40_000])
            Put(ms, "a");
        _store.Apply(Start + 50_000, new CompactionRequest { Revision = 5 });

        Assert.True(_store.Locate(Start + 5_000) is { Revision: 5, IsApproximate: true });
        Assert.True(_store.Locate(Start + 35_000) is { Revision: 6, IsApproximate: false });
    }

    [Fact]
    public async Task An_accident_is_one_line_among_heartbeats_and_its_time_leads_to_the_state_before_it()
    {
        for (var step = 0; step < 1500; step++)
        {
            var key = Bytes($"/t/{(step % 500 < 250 ? "jobs" : "pods")}/{step % 500}");
            if (step < 1000)
                _store.Apply(Start + (step * 200), new PutRequest { Key = key });
            else
                _store.Apply(Start + (step * 200), new DeleteRangeRequest { Key = key });
            Put(step * 200, step % 5 == 0 ? "/t/leases/a" : "/u/secret");
        }

        var lines = (await _store.SearchAsync("/t/", limit: 4)).Lines.Select(line => line.Changes).ToList();

        Assert.Equal(
            ["Delete 500 /t/", "Update 299 /t/leases/a", "Update 250 /t/pods/", "Update 250 /t/jobs/"],
            lines.Select(line => $"{line.Kind} {line.Count} {line.Key.ToStringUtf8()}"));
        Assert.Equal(lines[0].Revision - 1, _store.Locate(lines[0].TimeUnixMs).Revision);
    }

    [Fact]
    public async Task Updates_in_many_folders_do_not_hide_earlier_changes()
    {
        for (var step = 0; step < 400; step++)
            Put(step, $"/t/{step % 200}/key");

        var search = await _store.SearchAsync("/t/", limit: 7);

        Assert.Equal(400, search.Lines.Sum(line => line.Changes.Count));
        Assert.EndsWith("roll back to the revision before it.", search.ToText());
    }

    [Fact]
    public async Task An_interrupted_search_keeps_its_result_so_far()
    {
        using var stop = new CancellationTokenSource();
        var search = new HistorySearch((Bytes("a"), Bytes("")), since: null, limit: 9, showsValues: false);
        var first = new ListChangesResponse { Header = new(), Changes = { new KeyChanges { Revision = 77 } }, NextRevision = 50 };
        var running = search.RunAsync(
            request => request.Revision == 0 ? Task.FromResult(first) : new TaskCompletionSource<ListChangesResponse>().Task, _ => { },
            stop.Token);

        await stop.CancelAsync();
        await running;

        Assert.Matches("(?s)77.*interrupted", search.ToText());
    }

    private void Put(long afterMs, string key) => _store.Apply(Start + afterMs, new PutRequest { Key = Bytes(key) });

    private sealed class Model(Random random, int skewMs)
    {
        private readonly SortedDictionary<string, string> _keys = new(StringComparer.Ordinal);
        private readonly List<(long Revision, string Kind, string Key, string Value)> _changes = [];

        /// <summary>The true time of each revision.</summary>
        private readonly List<long> _times = [0, 0];
        private long _now = Start;
        private int _oldest = 1;

        public List<Command> Log { get; } = [];

        private int Tolerance => TimeRecorder.MomentMs + (2 * skewMs);

        public Command Next()
        {
            _now += random.Next(random.Next(4) == 0 ? 20_000 : 60);
            var folder = "ab"[random.Next(2)];
            var command = random.Next(100) switch
            {
                0 => Command(new CompactionRequest { Revision = _oldest = random.Next(_oldest, _times.Count) }),
                < 10 => Delete($"{folder}/", $"{folder}0"),
                _ => Put($"{folder}/{random.Next(9)}", $"{Log.Count}".PadRight(random.Next(700))),
            };
            if (_changes is [.., var last] && last.Revision == _times.Count)
                _times.Add(_now);
            command.TimeUnixMs = _now + (random.Next(-1, 2) * skewMs);
            Log.Add(command);
            return command;
        }

        public async Task AssertChangesAsync(TimedStore store)
        {
            var (limit, since) = (random.Next(1, random.Next(2) == 0 ? 5 : 300), random.Next(2) * random.NextInt64(Start, _now));
            var found = store.Locate(since);
            var oldest = Math.Max(_oldest, found.Candidates.Append(found.Revision).Min());
            var expected = _changes.Where(change => change.Revision > oldest && change.Key[0] == 'a').Reverse().ToList();
            var listed = (await store.SearchAsync("a/", limit, values: true, since)).Lines.Select(line => line.Changes).ToList();
            Assert.Equal(
                expected.Take(limit),
                listed.Select(one => (one.Revision, $"{one.Kind}", one.Key.ToStringUtf8(), one.Value.ToStringUtf8())));
            Assert.All(listed, one => Assert.InRange(one.TimeUnixMs - _times[(int)one.Revision], -Tolerance, skewMs));

            var lines = (await store.SearchAsync("a/", since: since)).Lines.ToList();
            Assert.Equal(expected.Count, lines.Sum(line => line.Changes.Count));
            Assert.All(lines, line => Assert.Equal(line.Changes.Count, expected.Count(change =>
                change.Kind == $"{line.Changes.Kind}" && change.Revision >= line.Changes.Revision && change.Revision <= line.LastRevision
                && Bytes(change.Key).Span.StartsWith(line.Changes.Key.Span))));
        }

        public void AssertTimes(TimedStore store)
        {
            foreach (var time in _times.Skip(2).Select(time => time + random.Next(-200, 200)))
            {
                var found = store.Locate(time);
                if (found.Candidates.Count > 0)
                    Assert.True(skewMs > TimeRecorder.ClockToleranceMs, "clocks that nearly agree have made a time ambiguous");
                else if (found.Revision == 0)
                    Assert.True(RevisionAt(time - Tolerance) < Math.Max(2, _oldest) && !found.IsUndated);
                else if (skewMs == 0 && !found.IsApproximate)
                    Assert.Equal(RevisionAt(time), found.Revision);
                else
                    Assert.InRange(found.Revision, Math.Max(_oldest, RevisionAt(time - Tolerance)), RevisionAt(time + skewMs));
            }
        }

        private int RevisionAt(long time) => _times.FindLastIndex(written => written <= time);

        private Command Put(string key, string value)
        {
            _changes.Add((_times.Count, _keys.ContainsKey(key) ? "Update" : "Create", key, _keys[key] = value));
            return Command(new PutRequest { Key = Bytes(key), Value = Bytes(value) });
        }

        private Command Delete(string prefix, string end)
        {
            foreach (var (key, value) in _keys.Where(pair => pair.Key.StartsWith(prefix, StringComparison.Ordinal)).ToList())
            {
                _keys.Remove(key);
                _changes.Add((_times.Count, "Delete", key, value));
            }

            return Command(new DeleteRangeRequest { Key = Bytes(prefix), RangeEnd = Bytes(end) });
        }
    }
}
