// SPDX-License-Identifier: Apache-2.0

using Raft.InMemory;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Sessions;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests.Sessions;

/// <summary>Tests session lifetimes and limits.</summary>
public sealed class SessionLifeTests
{
    private const long TtlMs = 10_000;

    private SessionFixture _fixture = new();

    [Fact]
    public void Rejects_requests_for_an_unknown_session()
    {
        Assert.Equal(StoreError.SessionNotFound, _fixture.Send(77, 1, Put("1")).Error);
        Assert.Equal(StoreError.SessionNotFound, _fixture.Send(new KeepAliveSessionRequest { Session = 77 }).Error);
        Assert.Equal(1, _fixture.Store.Revision);
    }

    [Theory]
    [InlineData(0, 300_000)]
    [InlineData(1, 1000)]
    [InlineData(7777, 7777)]
    [InlineData(long.MaxValue, 86_400_000)]
    public void Clamps_the_requested_TTL_to_the_allowed_range(long requested, long granted)
    {
        _fixture.Open(requested, out var ttl);
        Assert.Equal(granted, ttl);
    }

    [Fact]
    public void Rejects_a_negative_TTL() =>
        Assert.Equal(StoreError.InvalidTtl, _fixture.Send(new OpenSessionRequest { TtlMs = -1 }).Error);

    [Fact]
    public void An_idle_session_expires_and_retries_have_no_effect_afterwards()
    {
        var session = _fixture.Open(TtlMs);
        _fixture.Send(session, 1, Put("1"));
        _fixture.NowUnixMs += TtlMs - 1;
        _fixture.Send(session, 1, Put("1"));
        _fixture.NowUnixMs += TtlMs - 1;
        Assert.Null(_fixture.Send(new KeepAliveSessionRequest { Session = session }).Error);
        _fixture.NowUnixMs += TtlMs;
        Assert.Equal(StoreError.SessionNotFound, _fixture.Send(session, 1, Put("1")).Error);
        Assert.Equal(2, _fixture.Store.Revision);
        Assert.Equal(0, _fixture.Entries);
    }

    [Fact]
    public void An_earlier_command_timestamp_does_not_move_the_session_clock_backwards()
    {
        var session = _fixture.Open(TtlMs);
        _fixture.NowUnixMs += TtlMs;
        _fixture.Send(Put("other client"));
        _fixture.NowUnixMs -= TtlMs;
        Assert.Equal(StoreError.SessionNotFound, _fixture.Send(session, 1, Put("1")).Error);
        Assert.Equal(StoreError.SessionNotFound, _fixture.Send(new KeepAliveSessionRequest { Session = session }).Error);
    }

    [Fact]
    public void Rejects_requests_for_expired_sessions_that_have_not_been_deleted_yet()
    {
        var sessions = Enumerable.Range(0, 30).Select(_ => _fixture.Open(TtlMs)).ToList();
        foreach (var session in sessions)
            _fixture.Send(session, 1, Put("1"));
        var revision = _fixture.Store.Revision;
        _fixture.NowUnixMs += TtlMs;
        foreach (var session in sessions.AsEnumerable().Reverse())
            Assert.Equal(StoreError.SessionNotFound, _fixture.Send(session, 1, Put("1")).Error);
        Assert.Equal(revision, _fixture.Store.Revision);
        Assert.Equal(0, _fixture.Entries);
        Assert.Equal(0, _fixture.Store.Store.State.Sessions.Count);
        Assert.Equal(0, _fixture.Store.Store.State.Sessions.ResponseBytes);
    }

    [Fact]
    public void Closing_a_session_deletes_its_responses_and_is_idempotent()
    {
        var session = _fixture.Open();
        _fixture.Send(session, 1, Put("1"));
        _fixture.Close(session);
        _fixture.Close(session);
        Assert.Equal(StoreError.SessionNotFound, _fixture.Send(session, 1, Put("1")).Error);
        Assert.Equal(0, _fixture.Entries);
    }

    [Fact]
    public void Deletes_acknowledged_responses_and_rejects_their_retries()
    {
        var session = _fixture.Open();
        _fixture.Send(session, 1, Put("1"));
        _fixture.Send(session, 2, Put("2"));
        _fixture.Send(session, 4, Put("4"), acknowledged: 2);
        foreach (var sequence in (ulong[])[1, 2])
            Assert.Equal(StoreError.SequenceAcknowledged, _fixture.Send(session, sequence, Put("again")).Error);
        _fixture.Send(session, 3, Put("3"));
        _fixture.Send(new KeepAliveSessionRequest { Session = session, Acknowledged = 4 });
        Assert.Equal(StoreError.SequenceAcknowledged, _fixture.Send(session, 4, Put("again")).Error);
        Assert.Equal("3", _fixture.Store.Get("a"));
        Assert.Equal(2, _fixture.Entries);
    }

    [Fact]
    public void Session_IDs_are_unique()
    {
        var ids = new HashSet<ulong>();
        for (var i = 0; i < 100; i++)
        {
            var session = _fixture.Open();
            Assert.True(ids.Add(session));
            if (i % 3 == 0)
                _fixture.Close(session);
            if (i % 10 == 0)
                _fixture.NowUnixMs += i % 20 == 0 ? TtlMs : -TtlMs;
        }
    }

    [Fact]
    public void A_restored_store_does_not_reuse_IDs_of_sessions_that_were_opened_after_the_backup()
    {
        var backup = _fixture.Store.Disk.Clone();
        var used = Enumerable.Range(0, 10).Select(_ => _fixture.Open()).ToHashSet();
        _fixture.NowUnixMs++;
        _fixture.Store.Disk.ReplaceWith(backup);
        _fixture.Store.Store.Reload();
        Assert.DoesNotContain(_fixture.Open(), used);
    }

    [Fact]
    public void Rejects_new_sessions_beyond_the_limit_instead_of_evicting_existing_sessions()
    {
        _fixture = new(new SessionLimits { SessionsMax = 2 });
        var (first, second) = (_fixture.Open(), _fixture.Open());
        Assert.Equal(StoreError.TooManySessions, _fixture.Send(new OpenSessionRequest()).Error);
        Assert.Null(_fixture.Send(first, 1, Put("1")).Error);
        _fixture.Close(second);
        _fixture.Open();
    }

    /// <summary>
    /// Regression test: a member's clock briefly jumped a year ahead. Sessions stopped expiring, so the sessions of crashed clients
    /// accumulated. Once the limit was reached, no client could open a session for a year.
    /// </summary>
    [Fact]
    public void Corrects_a_clock_that_was_far_ahead_when_the_session_limit_is_reached()
    {
        _fixture = new(new SessionLimits { SessionsMax = 30 });
        var before = _fixture.Open(TtlMs);
        AdvanceSessionClock(TimeSpan.FromDays(365));
        var used = _fixture.Open(TtlMs);
        while (_fixture.Store.Store.State.Sessions.Count < 30)
            _fixture.Open(TtlMs);
        Assert.Equal(StoreError.TooManySessions, _fixture.Send(new OpenSessionRequest()).Error);

        _fixture.NowUnixMs += TtlMs - 1;
        Assert.Null(_fixture.Send(used, 1, Put("1")).Error);
        _fixture.NowUnixMs += 1;
        for (var i = 0; i < 4; i++)
            _fixture.Send(Put("other client"));
        Assert.Equal(1, _fixture.Store.Store.State.Sessions.Count);
        Assert.NotEqual(0ul, _fixture.Open(TtlMs));
        Assert.Null(_fixture.Send(used, 2, Put("2")).Error);
        Assert.Equal(StoreError.SessionNotFound, _fixture.Send(before, 1, Put("late")).Error);
    }

    [Fact]
    public void Correcting_the_clock_does_not_revive_expired_sessions()
    {
        // Disable the cleanup of expired sessions, so that the session stays in the store.
        _fixture = new(new SessionLimits { SessionsMax = 1, ExpiriesPerCommand = 0 });
        var session = _fixture.Open(TtlMs);
        AdvanceSessionClock(TimeSpan.FromDays(365));
        Assert.Equal(StoreError.SessionNotFound, _fixture.Send(session, 1, Put("1")).Error);

        _fixture.Open(TtlMs);
        Assert.Equal(StoreError.SessionNotFound, _fixture.Send(session, 1, Put("1")).Error);
        Assert.Equal(_fixture.NowUnixMs, _fixture.Store.Store.State.Sessions.ClockUnixMs);
    }

    [Theory]
    [InlineData(9, 3)]
    [InlineData(60, 2)]
    public void Does_not_correct_the_clock_if_the_skew_is_small_or_the_session_limit_is_not_reached(int minutesAhead, int open)
    {
        _fixture = new(new SessionLimits { SessionsMax = 3 });
        AdvanceSessionClock(TimeSpan.FromMinutes(minutesAhead));
        while (_fixture.Store.Store.State.Sessions.Count < open)
            _fixture.Open(TtlMs);
        var clock = _fixture.Store.Store.State.Sessions.ClockUnixMs;
        _fixture.Send(new OpenSessionRequest());
        Assert.Equal(clock, _fixture.Store.Store.State.Sessions.ClockUnixMs);
    }

    [Theory]
    [InlineData("responses", 3, long.MaxValue, long.MaxValue)]
    [InlineData("bytes of the session", int.MaxValue, 20, long.MaxValue)]
    [InlineData("bytes of all", int.MaxValue, long.MaxValue, 20)]
    public void A_full_session_accepts_only_retries_until_responses_are_acknowledged(
        string limit, int responses, long sessionBytes, long totalBytes)
    {
        _fixture = new(new SessionLimits { ResponsesMax = responses, SessionBytesMax = sessionBytes, TotalBytesMax = totalBytes });
        var session = _fixture.Open();
        var results = new List<CommandResult>();
        CommandResult last;
        while ((last = _fixture.Send(session, (ulong)results.Count + 1, Put($"{results.Count}"))).Error is null)
            results.Add(last);

        Assert.Equal(StoreError.TooManyResponses, last.Error);
        Assert.True(results.Count == 3, $"{limit}: {results.Count}");
        Assert.Equal(1 + results.Count, _fixture.Store.Revision);
        for (var at = 0; at < results.Count; at++)
            Assert.Equal(results[at], _fixture.Send(session, (ulong)at + 1, Put($"{at}")));
        Assert.Null(_fixture.Send(session, 4, Put("3"), acknowledged: 1).Error);
        Assert.Equal("3", _fixture.Store.Get("a"));
    }

    [Fact]
    public void A_retry_is_not_executed_again_even_if_the_response_was_too_large_to_store()
    {
        _fixture = new(new SessionLimits { ResponseBytesMax = 100 });
        var session = _fixture.Open();
        _fixture.Store.Put("a", new string('x', 200));
        var request = new PutRequest { Key = Bytes("a"), Value = Bytes("1"), PrevKv = true };
        Assert.Null(_fixture.Send(session, 1, request).Error);
        Assert.Equal(StoreError.ResponseTooLarge(3), _fixture.Send(session, 1, request).Error);
        Assert.Equal(3, _fixture.Store.Revision);
    }

    [Fact]
    public void Sessions_do_not_increase_the_cost_of_requests_without_a_session()
    {
        Assert.Equal(ReadsOfOnePut(sessions: 0), ReadsOfOnePut(sessions: 5));

        static int ReadsOfOnePut(int sessions)
        {
            var disk = new CountingStore();
            var store = new KeyValueStore(disk);
            var transaction = store.Begin();
            for (var i = 0; i < sessions; i++)
                transaction.Apply(new Command { TimeUnixMs = 1000, OpenSession = new() });
            store.Commit(transaction);
            var before = disk.Reads;
            transaction = store.Begin();
            transaction.Apply(new Command { TimeUnixMs = 2000, Put = Put("1") });
            store.Commit(transaction);
            Assert.True(disk.Reads > before, "the counting store is not used");
            return disk.Reads - before;
        }
    }

    /// <summary>Applies a command from a member whose clock is ahead.</summary>
    private void AdvanceSessionClock(TimeSpan by)
    {
        var now = _fixture.NowUnixMs;
        _fixture.NowUnixMs += (long)by.TotalMilliseconds;
        _fixture.Send(Put("other client"));
        _fixture.NowUnixMs = now;
    }

    private static PutRequest Put(string value) => new() { Key = Bytes("a"), Value = Bytes(value) };

    private sealed class CountingStore : IOrderedStore
    {
        private readonly InMemoryOrderedStore _below = new();

        public int Reads { get; private set; }

        public byte[]? Get(ReadOnlySpan<byte> key)
        {
            Reads++;
            return _below.Get(key);
        }

        public IOrderedCursor OpenCursor()
        {
            Reads++;
            return _below.OpenCursor();
        }

        public IOrderedReader OpenView() => _below.OpenView();

        public void Write(OrderedBatch batch) => _below.Write(batch);

        public void Dispose() => _below.Dispose();
    }
}
