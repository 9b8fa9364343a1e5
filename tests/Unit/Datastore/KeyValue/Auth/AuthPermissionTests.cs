// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Google.Protobuf;
using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;
using Kind = Raft.Protocol.Etcd.Permission.Types.Type;

namespace Raft.KeyValue.Tests.Auth;

/// <summary>Tests the permission checks that run when a command is applied or a view is read.</summary>
[Trait("Cases", "scaled")]
public sealed class AuthPermissionTests
{
    private static readonly string[] Bounds = ["a", "b", "bb", "c", "d"];

    private static readonly Gen<string> Key = Gen.OneOf(Bounds.Select(Gen.Const).ToArray());

    private readonly AuthFixture _fixture = AuthFixture.Enabled();

    public AuthPermissionTests()
    {
        _fixture.AddUserWith("reader", (Kind.Read, "r", "s"));
        _fixture.AddUserWith("writer", (Kind.Write, "w", "x"));
        _fixture.AddUserWith("both", (Kind.Read, "r", "s"), (Kind.Write, "w", "x"));
        _fixture.AddUser("other");
    }

    public static TheoryData<string, IMessage> Writes => new()
    {
        { "put", Put("w1") },
        { "delete", new DeleteRangeRequest { Key = Bytes("w1") } },
        { "delete of a range", new DeleteRangeRequest { Key = Bytes("w1"), RangeEnd = Bytes("w3") } },
        { "transaction", Txn(new RequestOp { RequestPut = Put("w1") }) },
    };

    [Theory]
    [MemberData(nameof(Writes))]
    public void Writes_require_write_permission(string name, IMessage request)
    {
        foreach (var user in new[] { "reader", "other", "unknown" })
            Assert.True(AuthError.PermissionDenied == _fixture.GetError(user, request), $"{name} by {user}");
        Assert.Equal(AuthError.UserEmpty, _fixture.Send(null, request).Error);
        Assert.Equal(1, _fixture.Store.Revision);
        foreach (var user in new[] { "writer", "both", "root" })
            Assert.Null(_fixture.GetError(user, request));
    }

    [Fact]
    public void Reads_require_read_permission()
    {
        var request = new RangeRequest { Key = Bytes("r1"), RangeEnd = Bytes("r2") };
        foreach (var user in new[] { "writer", "other", "unknown" })
            Assert.Equal(AuthError.PermissionDenied, _fixture.Read(_fixture.As(user), request));
        Assert.Equal(AuthError.UserEmpty, _fixture.Read(null, request));
        foreach (var user in new[] { "reader", "both", "root" })
            Assert.Null(_fixture.Read(_fixture.As(user), request));
    }

    /// <summary>
    /// Pairs of requests. The user "both" may send the first request, but not the second, which reads keys for which the user has only
    /// write permission.
    /// </summary>
    public static TheoryData<string, IMessage, IMessage> Readings => new()
    {
        { "prev_kv of a put", Put("w1"), Put("w1", prevKv: true) },
        {
            "prev_kv of a delete", new DeleteRangeRequest { Key = Bytes("w1") }, new DeleteRangeRequest { Key = Bytes("w1"), PrevKv = true }
        },
        {
            "prev_kv of a put in a transaction", Txn(new RequestOp { RequestPut = Put("w1") }),
            Txn(new RequestOp { RequestPut = Put("w1", prevKv: true) })
        },
        {
            "prev_kv of a delete in a transaction", Txn(new RequestOp { RequestDeleteRange = new() { Key = Bytes("w1") } }),
            Txn(new RequestOp { RequestDeleteRange = new() { Key = Bytes("w1"), PrevKv = true } })
        },
        { "a comparison", CompareAndPut("r1"), CompareAndPut("w1") },
        { "a comparison over a range", CompareAndPut("r1", "r2"), CompareAndPut("r1", "w1") },
        {
            "a range in a transaction", Txn(new RequestOp { RequestPut = Put("w1") }, Range("r1")),
            Txn(new RequestOp { RequestPut = Put("w1") }, Range("w1"))
        },
        {
            "a range in the other branch", Branches(new RequestOp { RequestPut = Put("w1") }, Range("r1")),
            Branches(new RequestOp { RequestPut = Put("w1") }, Range("w1"))
        },
        {
            "a nested transaction", Txn(new RequestOp { RequestTxn = Txn(Range("r1")) }, new RequestOp { RequestPut = Put("w1") }),
            Txn(new RequestOp { RequestTxn = Txn(Range("w1")) }, new RequestOp { RequestPut = Put("w1") })
        },
        {
            "a nested transaction's comparison", Txn(
                new RequestOp { RequestTxn = CompareAndPut("r1") }), Txn(new RequestOp { RequestTxn = CompareAndPut("w1") })
        },
        {
            "a nested put", Txn(new RequestOp { RequestTxn = Txn(new RequestOp { RequestPut = Put("w1") }) }),
            Txn(new RequestOp { RequestTxn = Txn(new RequestOp { RequestPut = Put("r1") }) })
        },
    };

    [Theory]
    [MemberData(nameof(Readings))]
    public void Writes_that_reveal_data_also_require_read_permission(string name, IMessage allowed, IMessage denied)
    {
        Assert.True(_fixture.GetError("both", allowed) is null, name);
        var revision = _fixture.Store.Revision;
        Assert.True(AuthError.PermissionDenied == _fixture.GetError("both", denied), name);
        Assert.Equal(revision, _fixture.Store.Revision);
        Assert.Null(_fixture.GetError("root", denied));
    }

    [Fact]
    public void Read_only_transactions_require_read_permission()
    {
        using var view = _fixture.Store.Store.OpenView();
        Assert.Null(view.Txn(Txn(Range("r1")), _fixture.As("reader")).Error);
        Assert.Equal(AuthError.PermissionDenied, view.Txn(Txn(Range("w1")), _fixture.As("reader")).Error);
        Assert.Equal(
            AuthError.PermissionDenied, view.Txn(Txn(new RequestOp { RequestTxn = Txn(Range("w1")) }), _fixture.As("reader")).Error);
        Assert.Equal(AuthError.UserEmpty, view.Txn(Txn(Range("r1"))).Error);
    }

    [Fact]
    public void Rejects_callers_that_were_authenticated_before_the_last_auth_change()
    {
        var before = _fixture.As("root");
        _fixture.AddUser("new");
        Assert.Equal(AuthError.OldRevision, _fixture.Send(before, Put("w1")).Error);
        Assert.Equal(AuthError.OldRevision, _fixture.Read(before, new RangeRequest { Key = Bytes("a") }));

        // As in etcd, user management requests are exempt. Otherwise, a script would have to reauthenticate after adding each user.
        Assert.Null(_fixture.Send(before, new AuthUserDeleteRequest { Name = "new" }).Error);
    }

    [Fact]
    public void A_caller_with_a_password_stamp_is_affected_only_by_its_own_password_and_permissions()
    {
        _fixture.Do(new AuthUserAddRequest { Name = "alice", HashedPassword = "AAAA" });
        _fixture.Do(new AuthUserGrantRoleRequest { User = "alice", Role = "writer" });
        var (login, certificate) = (_fixture.As("alice"), _fixture.As("alice"));
        (login.PasswordStamp, certificate.PasswordStamp) = (_fixture.Auth.FindPasswordStamp("alice")!.Value, 0);
        var grant = new Command { GrantToken = new() { User = "alice", AuthRevision = 1, PasswordStamp = login.PasswordStamp } };

        _fixture.AddUser("new", "writer");
        Assert.Equal((null, null, null), Try());

        _fixture.Do(new AuthUserChangePasswordRequest { Name = "alice", HashedPassword = "BBBB" });
        Assert.Equal((AuthError.OldRevision, null, AuthError.OldRevision), Try());

        _fixture.Do(new AuthUserGrantRoleRequest { User = "alice", Role = "root" });
        Assert.Equal((AuthError.OldRevision, null), (_fixture.Auth.CheckRoot(login), _fixture.Auth.CheckRoot(certificate)));

        _fixture.Do(new AuthUserRevokeRoleRequest { Name = "alice", Role = "root" });
        _fixture.Do(new AuthUserRevokeRoleRequest { Name = "alice", Role = "writer" });
        Assert.Equal(AuthError.PermissionDenied, _fixture.Send(certificate, Put("w1")).Error);

        (StoreError?, StoreError?, StoreError?) Try() =>
            (_fixture.Send(login, Put("w1")).Error, _fixture.Send(certificate, Put("w1")).Error, _fixture.Store.Apply(grant).Error);
    }

    [Fact]
    public void A_view_enforces_the_permissions_in_effect_when_it_was_opened()
    {
        _fixture.Do(Put("r1"));
        using var before = _fixture.Store.Store.OpenView();
        var identity = _fixture.As("reader");
        _fixture.Do(new AuthUserRevokeRoleRequest { Name = "reader", Role = "reader" });
        _fixture.Do(Put("r1"));
        using var after = _fixture.Store.Store.OpenView();

        Assert.Null(before.Range(new RangeRequest { Key = Bytes("r1") }, identity).Error);
        Assert.Equal(AuthError.OldRevision, after.Range(new RangeRequest { Key = Bytes("r1") }, identity).Error);
        Assert.Equal(AuthError.PermissionDenied, after.Range(new RangeRequest { Key = Bytes("r1") }, _fixture.As("reader")).Error);
    }

    [Fact]
    public void Changed_permissions_apply_to_later_commands_in_the_same_transaction()
    {
        var transaction = _fixture.Store.Store.Begin();
        var identity = _fixture.As("writer");
        Assert.Null(transaction.Apply(new Command { Put = Put("w1"), Identity = identity }).Error);
        Assert.Null(transaction.Apply(new Command { AuthUserDelete = new() { Name = "writer" }, Identity = _fixture.As("root") }).Error);
        Assert.Equal(AuthError.OldRevision, transaction.Apply(new Command { Put = Put("w1"), Identity = identity }).Error);
        _fixture.Store.Store.Commit(transaction);
        Assert.Equal(2, _fixture.Store.Revision);
    }

    [Fact]
    public void User_management_and_compaction_require_the_root_role()
    {
        IMessage[] requests =
        [
            new AuthEnableRequest(), new AuthDisableRequest(), new AuthUserAddRequest { Name = "x" },
            new AuthUserDeleteRequest { Name = "reader" },
            new AuthUserChangePasswordRequest { Name = "reader" }, new AuthUserGrantRoleRequest { User = "reader", Role = "root" },
            new AuthUserRevokeRoleRequest { Name = "reader", Role = "reader" }, new AuthRoleAddRequest { Name = "x" },
            new AuthRoleDeleteRequest { Role = "reader" },
            new AuthRoleRevokePermissionRequest { Role = "reader", Key = Bytes("r"), RangeEnd = Bytes("s") },
            new AuthRoleGrantPermissionRequest { Name = "reader", Perm = new() { Key = Bytes("a") } },
            new CompactionRequest { Revision = 1 },
        ];
        var revision = _fixture.Auth.Revision;
        foreach (var request in requests)
        {
            Assert.Equal(AuthError.PermissionDenied, _fixture.GetError("reader", request));
            Assert.Equal(AuthError.UserEmpty, _fixture.GetError("", request));
            Assert.Equal(AuthError.UserEmpty, _fixture.Send(null, request).Error);
        }

        Assert.Equal((true, revision), (_fixture.Auth.IsEnabled, _fixture.Auth.Revision));
    }

    [Fact]
    public void Accepts_anonymous_requests_while_authentication_is_disabled()
    {
        _fixture.Do(new AuthDisableRequest());
        Assert.Null(_fixture.Send(null, Put("w1")).Error);
        Assert.Null(_fixture.Send(_fixture.As("unknown", revision: 1), Put("w1")).Error);
        Assert.Null(_fixture.Read(null, new RangeRequest { Key = Bytes("w1") }));
    }

    /// <summary>A user can read a range if and only if the permissions include each of its keys, whether or not the keys exist.</summary>
    [Fact]
    public void Several_permissions_cover_a_range_if_there_is_no_gap_between_them() =>
        Gen.Select(Gen.Select(Key, Key).Array[0, 4], Key, Key).Seeded().Sample((permissions, first, end) =>
        {
            if (string.CompareOrdinal(first, end) >= 0)
                return;
            var valid = permissions.Where(one => string.CompareOrdinal(one.Item1, one.Item2) < 0).ToList();
            var ranges = PermittedRanges.Merge(
                valid.Select(one => new Permission { Key = Bytes(one.Item1), RangeEnd = Bytes(one.Item2) })).Readable;

            // No permission starts or ends between two adjacent bounds, so it is sufficient to check one key for each bound.
            var covered = Bounds.Where(at => string.CompareOrdinal(first, at) <= 0 && string.CompareOrdinal(at, end) < 0)
                .All(at => valid.Exists(one => string.CompareOrdinal(one.Item1, at) <= 0 && string.CompareOrdinal(at, one.Item2) < 0));
            Assert.Equal(covered, ranges.Contains(Bytes(first), Bytes(end)));
        }, iter: RandomCases.Scale(5_000));

    [Theory]
    [InlineData("k", "", "k", "", true)]
    [InlineData("k", "", "k\0", "", false)]
    [InlineData("k", "", "k", "k\0", true)]
    [InlineData("k", "", "k", "\0", false)]
    [InlineData("k", "\0", "k", "\0", true)]
    [InlineData("k", "\0", "z", "", true)]
    [InlineData("k", "\0", "z", "zz", true)]
    [InlineData("k", "\0", "j", "\0", false)]
    [InlineData("k", "l", "k", "\0", false)]
    [InlineData("k", "l", "l", "", false)]
    [InlineData("k", "l", "kz", "l", true)]
    [InlineData("k", "l", "kz", "l\0", false)]
    [InlineData("k", "l", "j", "k", false)]
    [InlineData("\0", "\0", "\0", "\0", true)]
    public void A_permission_grants_access_only_if_it_contains_the_entire_requested_range(
        string key, string end, string requested, string requestedEnd, bool isPermitted)
    {
        var ranges = PermittedRanges.Merge([new Permission { Key = Bytes(key), RangeEnd = Bytes(end) }]).Readable;
        Assert.Equal(isPermitted, ranges.Contains(Bytes(requested), Bytes(requestedEnd)));
    }

    private static PutRequest Put(string key, bool prevKv = false) => new() { Key = Bytes(key), Value = Bytes("1"), PrevKv = prevKv };

    private static RequestOp Range(string key) => new() { RequestRange = new RangeRequest { Key = Bytes(key) } };

    private static TxnRequest Txn(params RequestOp[] operations) => new() { Success = { operations } };

    private static TxnRequest Branches(RequestOp success, RequestOp failure) => new() { Success = { success }, Failure = { failure } };

    private static TxnRequest CompareAndPut(string key, string end = "") => new()
    {
        Compare = { new Compare { Key = Bytes(key), RangeEnd = Bytes(end), Version = 0 } },
        Success = { new RequestOp { RequestPut = Put("w1") } },
    };
}
