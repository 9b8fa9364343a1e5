// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests;

/// <summary>Verifies how the cost limits in released logs are applied.</summary>
[Trait("Cases", "scaled")]
public sealed class CostLimitReplayTests
{
    private const int Limit = 100;

    private readonly TestStore _store = new();

    [Theory]
    [InlineData(5, false)]
    [InlineData(20, true)]
    public void Counts_keys_that_were_added_after_the_check(int keys, bool isRejected)
    {
        var command = WithLimit(Ranges(10, "a", "b"));
        for (var i = 0; i < keys; i++)
            _store.Put($"a{i}", "");

        Assert.Equal(isRejected ? TooManyKeys(Limit) : null, _store.Apply(command).Error);
        Assert.Equal(isRejected ? null : "", _store.Get("written"));
    }

    [Fact]
    public void Counts_values_that_have_grown_after_the_check()
    {
        var command = WithLimit(Ranges(10, "a", ""));
        _store.Put("a", new string('v', 10_000));

        Assert.Equal(TooManyKeys(Limit), _store.Apply(command).Error);
    }

    [Fact]
    public void Counts_large_values_that_were_written_and_replaced_after_the_check()
    {
        var command = WithLimit(Ranges(10, "a", "b"));
        _store.Put("a", new string('v', 100_000));
        _store.Put("a", "");

        Assert.Equal(TooManyKeys(Limit), _store.Apply(command).Error);
    }

    /// <summary>A different cost would change how existing log entries are applied.</summary>
    [Fact]
    public void The_cost_of_a_command_is_part_of_the_log_format()
    {
        _store.Do<LeaseGrantResponse>(new LeaseGrantRequest { ID = 7, TTL = 60 });
        foreach (var key in new[] { "a1", "a2", "a1" })
            _store.Do<PutResponse>(new PutRequest { Key = Bytes(key), Value = Bytes(new string('v', 20_000)), Lease = 7 });

        IMessage[] requests =
        [
            Ranges(9, "a1", ""), Ranges(1, "a", "b"), Ranges(1, "a", "b", revision: 3), new LeaseRevokeRequest { ID = 7 },
            new DeleteRangeRequest { Key = Bytes("a"), RangeEnd = Bytes("b") },
        ];

        Assert.Equal([361, 85, 127, 20, 123], requests.Select(CostOf));

        int CostOf(IMessage request) => Enumerable.Range(0, 1_000).First(limit =>
        {
            var command = Command(request);
            command.CostLimit = new() { Keys = limit, CheckedRevision = 1 };
            return _store.Store.Begin().Apply(command).Error is null;
        });
    }

    [Fact]
    public void A_command_is_expensive_if_its_recheck_reads_many_changes()
    {
        var command = WithLimit(Ranges(1, "a", "b"));
        for (var i = 0; i < 50; i++)
            _store.Put("a", "");

        Assert.True(_store.Store.Begin().IsExpensive(command, keysMax: 20));
    }

    [Fact]
    public void Rejects_a_range_if_the_changes_since_the_check_have_been_compacted()
    {
        var (range, singleKeys) = (WithLimit(Ranges(10, "a", "b")), WithLimit(Ranges(10, "a", "")));
        _store.Put("a", "");
        _store.Delete("a");
        _store.Compact(_store.Revision);

        Assert.Equal("raftserver: the history was compacted while the request was pending; retry", _store.Apply(range).Error?.Message);
        Assert.Null(_store.Apply(singleKeys).Error);
    }

    [Fact]
    public void A_rejected_command_can_be_retried_in_the_same_session()
    {
        var session = _store.Apply(new Command { OpenSession = new() }).Response as OpenSessionResponse;
        var command = WithLimit(Ranges(10, "a", "b"));
        command.Session = new() { Session = session!.Session, Sequence = 1 };
        _store.Put("a", new string('v', 10_000));
        Assert.Equal(TooManyKeys(Limit), _store.Apply(command).Error);

        command.CostLimit.Keys = 1_000;
        var executed = _store.Apply(command);
        Assert.Null(executed.Error);

        // A duplicate returns the stored response without a cost check.
        command.CostLimit.Keys = 1;
        Assert.Equal(executed, _store.Apply(command));
    }

    [Fact]
    public void Rejects_a_revocation_if_many_keys_were_attached_after_the_check()
    {
        _store.Do<LeaseGrantResponse>(new LeaseGrantRequest { ID = 7, TTL = 60 });
        var command = WithLimit(new LeaseRevokeRequest { ID = 7 });
        var puts = Enumerable.Range(0, Limit + 1)
            .Select(static i => new RequestOp { RequestPut = new() { Key = Bytes($"{i}"), Lease = 7 } });
        _store.Txn(new TxnRequest { Success = { puts } });

        Assert.Equal(TooManyKeys(Limit), _store.Apply(command).Error);
        Assert.Equal("", _store.Get("0"));
    }

    /// <summary>Members delete compacted data independently. If that affected the check, their data would diverge.</summary>
    [Fact]
    public void The_result_does_not_depend_on_the_progress_of_a_compaction()
    {
        var other = new TestStore();
        var random = new Random(1);
        var rejections = 0;
        for (var step = 0; step < RandomCases.Scale(20_000); step++)
        {
            var command = Next();
            var result = _store.Apply(command);
            Assert.Equal(result, other.Apply(command));
            other.DeleteCompacted();
            rejections += result.Error == TooManyKeys(command.CostLimit?.Keys ?? 0) ? 1 : 0;
        }

        Assert.NotEqual(0, rejections);

        Command Next() => random.Next(20) switch
        {
            0 => Command(new CompactionRequest { Revision = _store.Revision - random.Next(4) }),
            < 6 => Command(new PutRequest { Key = Bytes(Key()), Value = Bytes(new string('v', random.Next(3_000))) }),
            < 11 => Command(new DeleteRangeRequest { Key = Bytes(Key()) }),
            _ => new Command
            {
                Txn = Ranges(9, Key(), random.Next(2) == 0 ? "" : Key(), random.Next(2) * (_store.Revision - random.Next(8))),
                CostLimit = new() { Keys = random.Next(1 << random.Next(5, 12)), CheckedRevision = _store.Revision - random.Next(6) },
            },
        };

        // Long keys make the sizes of tombstones matter.
        string Key() => new((char)('a' + random.Next(8)), 2_000);
    }

    private static StoreError TooManyKeys(int max) => new(
        StoreErrorKind.ResourceExhausted,
        $"raftserver: the request would read or delete more than {max} keys or KiB; use smaller ranges, or raise --max-request-keys");

    private Command WithLimit(IMessage request)
    {
        var command = Command(request);
        command.CostLimit = new() { Keys = Limit, CheckedRevision = _store.Revision };
        return command;
    }

    /// <summary>Returns a transaction that reads the same range several times and writes another key.</summary>
    private static TxnRequest Ranges(int count, string key, string end, long revision = 0)
    {
        var range = new RequestOp { RequestRange = new() { Key = Bytes(key), RangeEnd = Bytes(end), Revision = revision } };
        return new() { Success = { Enumerable.Repeat(range, count), new RequestOp { RequestPut = new() { Key = Bytes("written") } } } };
    }
}
