// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests.Sessions;

/// <summary>Verifies that retries within a session return the stored response and have no further effect.</summary>
public sealed class RetryTests
{
    private readonly SessionFixture _fixture = new();

    public static TheoryData<string, IMessage> Requests => new()
    {
        { "a put", new PutRequest { Key = Bytes("a"), Value = Bytes("new"), PrevKv = true } },
        { "a delete", new DeleteRangeRequest { Key = Bytes("a"), RangeEnd = Bytes("c"), PrevKv = true } },
        {
            "a transaction that reads its own changes",
            new TxnRequest
            {
                Compare = { new Compare { Key = Bytes("a"), Target = Compare.Types.CompareTarget.Value, Value = Bytes("1") } },
                Success =
                {
                    new RequestOp { RequestRange = new RangeRequest { Key = Bytes("a") } },
                    new RequestOp { RequestPut = new PutRequest { Key = Bytes("a"), Value = Bytes("2"), PrevKv = true } },
                    new RequestOp
                    {
                        RequestTxn = new TxnRequest
                        {
                            Success = { new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = Bytes("b") } } },
                        },
                    },
                },
            }
        },
        { "a compaction", new CompactionRequest { Revision = 2 } },
        { "a rejected put", new PutRequest { Key = Bytes("z"), IgnoreValue = true } },
        { "a rejected compaction", new CompactionRequest { Revision = 100 } },
        { "adding a user", new AuthUserAddRequest { Name = "u", Options = new UserAddOptions { NoPassword = true } } },
        { "adding a role", new AuthRoleAddRequest { Name = "r" } },
        { "a rejected change of users", new AuthUserDeleteRequest { Name = "nobody" } },
    };

    [Theory]
    [MemberData(nameof(Requests))]
    public void A_retry_returns_the_original_response(string name, IMessage request)
    {
        _fixture.Store.Put("a", "1");
        _fixture.Store.Put("b", "1");
        var session = _fixture.Open();
        var first = _fixture.Send(session, 1, request);
        var (revision, hash) = (_fixture.Store.Revision, _fixture.Store.Hash());

        // Retry before and after further writes, which would change the response if the request were executed again.
        Assert.Equal(first, _fixture.Send(session, 1, request));
        Assert.Equal(hash, _fixture.Store.Hash());
        _fixture.Send(session, 2, new PutRequest { Key = Bytes("a"), Value = Bytes("later") });
        _fixture.Store.Put("z", "1");
        Assert.True(first == _fixture.Send(session, 1, request), name);
        Assert.Equal(revision + 2, _fixture.Store.Revision);
        Assert.Equal("later", _fixture.Store.Get("a"));
    }

    [Fact]
    public void Requests_in_a_session_can_arrive_in_any_order()
    {
        var session = _fixture.Open();
        Assert.Null(_fixture.Send(session, 7, Put("7")).Error);
        Assert.Null(_fixture.Send(session, 3, Put("3")).Error);
        Assert.Equal("3", _fixture.Store.Get("a"));
        Assert.Equal(_fixture.Send(session, 7, Put("7")), _fixture.Send(session, 7, Put("7")));
        Assert.Equal("3", _fixture.Store.Get("a"));
    }

    [Fact]
    public void Two_attempts_in_the_same_transaction_take_effect_once()
    {
        var session = _fixture.Open();
        var command = new Command
        {
            TimeUnixMs = _fixture.NowUnixMs,
            Put = Put("1"),
            Session = new SessionStamp { Session = session, Sequence = 1 },
        };
        var transaction = _fixture.Store.Store.Begin();
        Assert.Equal(transaction.Apply(command), transaction.Apply(command));
        _fixture.Store.Store.Commit(transaction);
        Assert.Equal(2, _fixture.Store.Revision);
    }

    [Fact]
    public void Each_session_tracks_its_own_sequence_numbers()
    {
        var (one, other) = (_fixture.Open(), _fixture.Open());
        _fixture.Send(one, 1, Put("1"));
        _fixture.Send(other, 1, Put("2"));
        Assert.Equal("2", _fixture.Store.Get("a"));
        _fixture.Close(one);
        _fixture.Send(other, 1, Put("2"));
        Assert.Equal(3, _fixture.Store.Revision);
    }

    [Fact]
    public void Requests_without_a_session_are_not_deduplicated()
    {
        _fixture.Open();
        _fixture.Send(Put("1"));
        _fixture.Send(Put("1"));
        Assert.Equal(3, _fixture.Store.Revision);
    }

    [Fact]
    public void Rejects_a_sequence_number_that_was_used_for_a_different_request()
    {
        var session = _fixture.Open();
        _fixture.Send(session, 1, Put("1"));
        Assert.Equal(StoreError.SequenceReused, _fixture.Send(session, 1, new DeleteRangeRequest { Key = Bytes("a") }).Error);
        Assert.Equal("1", _fixture.Store.Get("a"));
    }

    [Theory]
    [InlineData(0ul, 1ul, 0ul)]
    [InlineData(1ul, 0ul, 0ul)]
    [InlineData(1ul, 3ul, 3ul)]
    [InlineData(1ul, 3ul, ulong.MaxValue)]
    public void Rejects_invalid_session_stamps(ulong sessionFactor, ulong sequence, ulong acknowledged)
    {
        var session = _fixture.Open() * sessionFactor;
        Assert.Equal(StoreError.InvalidStamp, _fixture.Send(session, sequence, Put("1"), acknowledged).Error);
        Assert.Equal(1, _fixture.Store.Revision);
    }

    [Fact]
    public void Stored_responses_survive_a_restart()
    {
        var session = _fixture.Open();
        var first = _fixture.Send(session, 1, Put("1"));
        var restarted = new KeyValueStore(_fixture.Store.Disk.Clone());
        var transaction = restarted.Begin();
        Assert.Equal(
            first, transaction.Apply(new Command { Put = Put("1"), Session = new SessionStamp { Session = session, Sequence = 1 } }));
        Assert.Equal(2, transaction.Revision);
    }

    [Fact]
    public void Sessions_do_not_affect_the_hash()
    {
        var plain = new TestStore();
        plain.Put("a", "1");
        _fixture.Send(_fixture.Open(), 1, Put("1"));
        Assert.Equal(plain.Hash().Hash, _fixture.Store.Hash().Hash);
    }

    private static PutRequest Put(string value) => new() { Key = Bytes("a"), Value = Bytes(value) };
}
