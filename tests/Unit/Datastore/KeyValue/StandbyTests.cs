// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Raft.KeyValue.Standby;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;
using Phase = Raft.Protocol.V1.StandbyState.Types.Phase;

namespace Raft.KeyValue.Tests;

[Trait("Cases", "scaled")]
public sealed class StandbyTests
{
    private static readonly PutRequest Write = new() { Key = Bytes("client") };

    [Fact]
    public void Each_revision_is_reproduced_however_it_is_split_and_repeated() =>
        Gen.Select(RandomRequests.Write.Array[1, 40], Gen.Int).Seeded().Sample((history, seed) =>
        {
            var (source, standby, random) = (new TestStore(), CreateStandby(), new Random(seed));
            foreach (var request in history.Select(relative => relative.At(source.Revision)).Where(one => one is not CompactionRequest))
            {
                var before = source.Revision;
                source.GetError(request);
                var changes = source.LastEvents.Select(change => change.ToMessage(withPrevious: false)).ToArray();
                for (var (staged, offset) = (0, 0); staged < changes.Length; offset = random.Next(staged + 1))
                {
                    Assert.Equal(before, standby.Revision);
                    var end = random.Next(offset + 1, changes.Length + 1);
                    var part = Changes(source.Revision, offset, hasMore: end < changes.Length, changes[offset..end]);
                    Assert.All([standby.GetError(part), standby.GetError(part)], Assert.Null);
                    staged = Math.Max(staged, end);
                }
            }

            Assert.Equal(source.Revision, standby.Revision);
            for (var revision = 1; revision <= source.Revision; revision++)
                Assert.Equal(source.Range("\0", "\0", revision).Kvs, standby.Range("\0", "\0", revision).Kvs);
        }, iter: RandomCases.Scale(300));

    [Fact]
    public void A_gap_is_rejected_and_a_revision_of_another_history_ends_the_following()
    {
        var standby = CreateStandby();

        Assert.Equal(StandbyErrors.MissingChanges, standby.GetError(Changes(3, 0, false, Created("a", 3))));
        Assert.Equal(StandbyErrors.MissingChanges, standby.GetError(Changes(2, 1, false, Created("a", 2))));
        standby.GetError(Changes(2, 0, false, Created("a", 2)));
        standby.GetError(Changes(3, 0, false, Created("b", 3), Created("a", 3)));

        Assert.Equal((2, null), (standby.Revision, standby.Get("b")));
        Assert.Equal(StandbyErrors.Diverged, standby.GetError(Changes(3, 0, false, Created("b", 3))));
        Assert.Equal(StandbyErrors.Diverged, standby.GetError(Enter(1, Phase.Requested)));
        Assert.Equal(StandbyErrors.OtherRevision, standby.GetError(new StandbyChange { ForceAtRevision = 1 }));
    }

    [Fact]
    public void No_order_of_requests_promotes_an_abandoned_attempt_or_ends_a_promotion() =>
        Gen.Int.Seeded().Sample(seed =>
        {
            var (standby, random, abandoned) = (CreateStandby(), new Random(seed), new HashSet<uint>());
            var (attempt, phase) = (0u, Phase.Following);
            for (var step = 0; step < 200; step++)
            {
                var next = (Attempt: (uint)Math.Max(1, attempt + random.Next(-1, 2)), Phase: (Phase)random.Next(1, 7));
                if (standby.GetError(Enter(next.Attempt, next.Phase)) is null)
                {
                    Assert.True(next.Phase == Phase.Following || !abandoned.Contains(next.Attempt), "an abandoned attempt continues");
                    Assert.True(next.Phase == phase || phase != Phase.Promoted, "a promotion was undone");
                    Assert.True(next.Phase <= phase + 1, "a phase was skipped");
                    (attempt, phase) = next;
                }

                if (phase == Phase.Following)
                    abandoned.Add(attempt);
                Assert.Equal(phase == Phase.Promoted ? null : StandbyErrors.Following, standby.GetError(Write));
            }
        }, iter: RandomCases.Scale(100));

    [Fact]
    public void A_revision_that_arrives_after_the_last_one_abandons_the_promotion()
    {
        var standby = CreateStandby(Phase.Confirmed);

        standby.GetError(Changes(2, 0, false, Created("late", 2)));

        Assert.Equal(StandbyErrors.OtherPhase, standby.GetError(Enter(1, Phase.Promoted)));
        Assert.Equal("", standby.Get("late"));
    }

    [Fact]
    public void Only_the_attempt_that_has_frozen_a_source_releases_it()
    {
        var source = new TestStore();
        source.GetError(new StandbyChange { Freeze = 2 });

        Assert.NotNull(source.GetError(new StandbyChange { Freeze = 3 }));
        source.GetError(new StandbyChange { Release = 1 });
        Assert.Equal(StandbyErrors.Frozen, source.GetError(Write));
        source.GetError(new StandbyChange { Release = 2 });
        Assert.Null(source.GetError(Write));
    }

    [Theory]
    [InlineData(Phase.Requested, false, true)]
    [InlineData(Phase.Freezing, false, true)]
    [InlineData(Phase.Drained, false, true)]
    [InlineData(Phase.Drained, true, false)]
    [InlineData(Phase.Confirmed, false, false)]
    public void A_timeout_abandons_an_attempt_only_until_the_stop_of_the_source_begins(Phase phase, bool isStopping, bool abandons)
    {
        var standby = CreateStandby(phase);
        if (isStopping)
            Assert.Null(standby.GetError(new StandbyChange { BeginStop = 1 }));

        Assert.Equal(abandons ? null : StandbyErrors.OtherPhase, standby.GetError(TimeOut(1)));

        Assert.Equal(abandons ? Phase.Following : phase, standby.Store.Standby.Phase);
    }

    [Theory]
    [InlineData(Phase.Following, 0u, false)]
    [InlineData(Phase.Requested, 1u, false)]
    [InlineData(Phase.Freezing, 1u, false)]
    [InlineData(Phase.Drained, 1u, true)]
    [InlineData(Phase.Drained, 2u, false)]
    [InlineData(Phase.Confirmed, 1u, true)]
    [InlineData(Phase.Promoted, 1u, false)]
    public void The_stop_of_the_source_begins_only_in_the_drained_attempt(Phase phase, uint attempt, bool begins)
    {
        var (standby, change) = (CreateStandby(phase), new StandbyChange { BeginStop = attempt });

        Assert.All([standby.GetError(change), standby.GetError(change)], error => Assert.Equal(begins, error is null));

        Assert.Equal((phase, begins), (standby.Store.Standby.Phase, standby.Store.Standby.IsStopping));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_user_or_a_write_abandons_an_attempt_during_the_stop_and_the_next_one_can_time_out(bool isWrite)
    {
        var standby = CreateStandby(Phase.Drained);
        standby.GetError(new StandbyChange { BeginStop = 1 });

        Assert.Null(standby.GetError(isWrite ? Changes(2, 0, false, Created("late", 2)) : Enter(1, Phase.Following)));

        Assert.True(standby.Store.Standby is { Phase: Phase.Following, IsStopping: false, IsReleasePending: true });
        Assert.Equal(StandbyErrors.OtherPhase, standby.GetError(new StandbyChange { BeginStop = 1 }));
        Assert.All([standby.GetError(Enter(2, Phase.Requested)), standby.GetError(TimeOut(2))], Assert.Null);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_released_entry_that_forces_a_promotion_beside_a_running_source_succeeds_only_after_a_stall(bool isStalled)
    {
        var standby = CreateStandby();
        standby.GetError(new StandbyChange { Report = new() { HasContact = true, Report = new() { IsStalled = isStalled } } });

        Assert.Equal(isStalled ? null : StandbyErrors.SourceRuns, standby.GetError(new StandbyChange { ForceAtRevision = 1 }));
    }

    [Fact]
    public void A_released_entry_that_forces_a_promotion_without_a_revision_adds_a_billion()
    {
        var standby = CreateStandby();
        Assert.Null(standby.GetError(new StandbyChange { Report = new() { Report = new() { IsStalled = true } } }));

        Assert.Null(standby.GetError(new StandbyChange { ForceAtRevision = 1 }));

        Assert.Equal(1_000_000_001, standby.Revision);
    }

    /// <summary>Creates a standby whose first attempt has reached a phase.</summary>
    private static TestStore CreateStandby(Phase phase = Phase.Following)
    {
        var store = new TestStore();
        store.Commit(transaction => transaction.BeginFollowing(new() { Phase = Phase.Following }));
        for (var next = Phase.Requested; next <= phase; next++)
            Assert.Null(store.GetError(Enter(1, next)));
        return store;
    }

    private static StandbyChange TimeOut(uint attempt) =>
        new() { Phase = new() { Attempt = attempt, Phase = Phase.Following, IsTimeout = true } };

    private static Event Created(string key, long revision) =>
        new() { Kv = new() { Key = Bytes(key), CreateRevision = revision, ModRevision = revision, Version = 1 } };

    private static StandbyChange Changes(long revision, long offset, bool hasMore, params Event[] changes) => new()
    {
        Changes = new()
        {
            Revisions = { new SourceRevision { Revision = revision, Offset = offset, HasMore = hasMore, Changes = { changes } } },
        },
    };

    private static StandbyChange Enter(uint attempt, Phase phase) =>
        new() { Phase = new() { Attempt = attempt, Phase = phase, TimeoutMs = 1, Revision = 1 } };
}
