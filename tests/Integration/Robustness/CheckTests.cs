// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Linearizability;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Checks;

namespace Raft.Robustness.Tests;

/// <summary>Verifies that the watch and lease checkers accept correct histories and detect each kind of violation.</summary>
[Trait("Starts", "nothing")]
public sealed class CheckTests
{
    private const long Second = 1_000_000;

    private readonly List<string> _violations = [];
    private readonly LeaseHistoryChecker _leases;

    /// <summary>Revisions 11 to 14: two puts of a key, its deletion, and a write with an unknown outcome.</summary>
    private readonly List<Operation> _history =
    [
        Operation.Completed(0, 0, 1, Request.Put("a", "1"), Response.Put(11)),
        Operation.Completed(0, 2, 3, Request.Put("a", "2"), Response.Put(12)),
        Operation.Completed(0, 4, 5, Request.Delete("a"), Response.Deleted(true, 13)),
        new Operation(0, 6, Request.Put("b", "3")),
    ];

    public CheckTests() => _leases = new LeaseHistoryChecker(_violations.Add);

    [Fact]
    public void Accepts_complete_event_histories_from_several_watchers()
    {
        Assert.Null(Check([[Put("a", "1", 11)], [Put("a", "2", 12, 11, 2), Delete("a", 13)], [Put("b", "3", 14)]], [[.. AllEvents()]]));
        Assert.Null(Check([[.. AllEvents().Skip(2)]], [[.. AllEvents()]], skipTo: 13));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Accepts_the_deletion_of_an_unknown_leased_key_only_after_a_compaction(bool isCompacted)
    {
        var record = new WatchRecord("watcher", 11);
        var revision = isCompacted ? 12 : 11;
        if (isCompacted)
            Assert.Null(record.SkipTo(revision));
        var key = LeaseHistoryChecker.KeyOf(1, 0);
        Assert.Null(record.Take([Delete(key, revision)]));

        var operations = new WatchHistoryChecker([record], 10, revision).GetLeaseOperations([]).ToList();

        Assert.Equal(!isCompacted, RevisionChecker.Check(operations, 10) is Verdict.Broken);
    }

    [Fact]
    public void Detects_a_second_deletion_of_a_leased_key_whose_put_was_compacted()
    {
        var record = new WatchRecord("watcher", 11);
        Assert.Null(record.SkipTo(12));
        var key = LeaseHistoryChecker.KeyOf(1, 0);
        Assert.Null(record.Take([Delete(key, 12), Delete(key, 13)]));

        var operations = new WatchHistoryChecker([record], 10, 13).GetLeaseOperations([]).ToList();

        Assert.IsAssignableFrom<Verdict.Broken>(RevisionChecker.Check(operations, 10));
    }

    [Fact]
    public void Detects_events_that_a_resumed_watcher_has_missed() =>
        Assert.Contains(
            "received for revision 12: ;", Check([[Put("a", "1", 11)], [Delete("a", 13)], [Put("b", "3", 14)]], [[.. AllEvents()]]),
            StringComparison.Ordinal);

    [Fact]
    public void Detects_changes_that_no_watcher_has_received() =>
        Assert.Contains(
            "received for revision 12: ;", Check([[Put("a", "1", 11), Delete("a", 13), Put("b", "3", 14)]]), StringComparison.Ordinal);

    [Fact]
    public void Detects_duplicate_events_and_spurious_compaction_errors()
    {
        var record = new WatchRecord("watcher", 11);
        Assert.Null(record.Take([Put("a", "1", 11), Put("a", "2", 12, 11, 2)]));
        Assert.Null(record.CheckProgress(12));
        Assert.All([11, 13], revision => Assert.NotNull(record.CheckProgress(revision)));
        Assert.Contains("after all events before revision 13", record.Take([Put("a", "2", 12, 11, 2)]), StringComparison.Ordinal);
        Assert.Contains("compacted only up to revision 13", record.SkipTo(13), StringComparison.Ordinal);
    }

    [Fact]
    public void Detects_events_that_differ_from_the_history()
    {
        Assert.Contains("but the operation was", Check([[Put("a", "other", 11), .. AllEvents().Skip(1)]]), StringComparison.Ordinal);
        Assert.Contains("that no client has requested", Check([[.. AllEvents().Take(3), Put("b", "other", 14)]]), StringComparison.Ordinal);
        Assert.Contains(
            "follows", Check([[Put("a", "1", 11), Put("a", "2", 12, 11, 3), .. AllEvents().Skip(2)]]), StringComparison.Ordinal);
        var replaced = Put("a", "2", 12, 11, 2);
        replaced.PrevKv = Put("a", "other", 11).Kv;
        Assert.Contains(
            "contains the previous pair", Check([[Put("a", "1", 11), replaced, .. AllEvents().Skip(2)]]), StringComparison.Ordinal);
    }

    [Fact]
    public void Detects_keys_that_disappear_before_their_lease_expires()
    {
        _leases.OnRenewed(7, requestedAt: 0, ttlSeconds: 3);
        _leases.OnMissing(7, now: 3 * Second);
        Assert.Empty(_violations);
        _leases.OnRenewed(8, requestedAt: 0, ttlSeconds: 3);
        _leases.OnEvents([Delete(LeaseHistoryChecker.KeyOf(8, 0), 11)], now: 2 * Second);
        Assert.Single(_violations);

        // The renewal response arrives after the delete event.
        _leases.OnEvents([Delete(LeaseHistoryChecker.KeyOf(9, 0), 12)], now: 2 * Second);
        _leases.OnRenewed(9, requestedAt: Second, ttlSeconds: 3);
        Assert.Equal(2, _violations.Count);
    }

    [Fact]
    public void Detects_keys_that_outlive_their_revoked_lease()
    {
        var key = LeaseHistoryChecker.KeyOf(7, 0);
        _leases.OnPut(7, key, "1");
        _leases.OnRevoking(7);
        _leases.OnRevoked(7, 12);
        Assert.True(_leases.Explains(Put(key, "1", 11, lease: 7)));
        Assert.True(_leases.Explains(Delete(key, 12)));
        Assert.False(_leases.Explains(Delete(LeaseHistoryChecker.KeyOf(7, 1), 12)));
        Assert.False(_leases.Explains(Put(key, "1", 13, lease: 7)));
        Assert.False(_leases.Explains(Put(key, "2", 11, lease: 7)));
        Assert.Null(LeaseHistoryChecker.FindRemainingKey([Put(key, "1", 11, lease: 7), Delete(key, 12)]));
        Assert.NotNull(LeaseHistoryChecker.FindRemainingKey([Delete(key, 12), Put(key, "1", 13, lease: 7)]));
    }

    [Fact]
    public void Accounts_for_the_revisions_created_by_leases()
    {
        var record = new WatchRecord("watcher", 11);
        record.Take([.. AllEvents(), Put(LeaseHistoryChecker.KeyOf(7, 0), "1", 15, lease: 7), Delete(LeaseHistoryChecker.KeyOf(7, 0), 16)]);
        var read = Operation.Completed(1, 7, 8, Request.Get("b"), Response.Got(new Observation("3", 1, 14), 16));
        List<Operation> history = [.. _history, read];
        var leaseOperations = new WatchHistoryChecker([record], 10, 16).GetLeaseOperations(history).ToList();
        Assert.Equal([15L, 16L], leaseOperations.Select(operation => operation.Response!.Revision));
        Assert.IsType<Verdict.Holds>(RevisionChecker.Check([.. history, .. leaseOperations], 10));
        Assert.IsType<Verdict.Broken>(RevisionChecker.Check(history, 10));
    }

    private string? Check(Event[][] messages, Event[][]? others = null, long skipTo = 0)
    {
        var records = new[] { messages, others ?? messages }.Select((received, number) =>
        {
            var record = new WatchRecord($"watcher {number}", 11);
            if (number == 0 && skipTo > 0)
                Assert.Null(record.SkipTo(skipTo));
            Assert.All(received, events => Assert.Null(record.Take(events)));
            return record;
        });
        return new WatchHistoryChecker([.. records], 10, 14).Check(_history, _leases);
    }

    private static IEnumerable<Event> AllEvents() => [Put("a", "1", 11), Put("a", "2", 12, 11, 2), Delete("a", 13), Put("b", "3", 14)];

    private static Event Put(string key, string value, long revision, long created = 0, long version = 1, long lease = 0) => new()
    {
        Kv = new()
        {
            Key = Bytes(key),
            Value = Bytes(value),
            ModRevision = revision,
            CreateRevision = created == 0 ? revision : created,
            Version = version,
            Lease = lease,
        },
    };

    private static Event Delete(string key, long revision) =>
        new() { Type = Event.Types.EventType.Delete, Kv = new() { Key = Bytes(key), ModRevision = revision } };

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);
}
