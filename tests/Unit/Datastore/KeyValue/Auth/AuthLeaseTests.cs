// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;
using Kind = Raft.Protocol.Etcd.Permission.Types.Type;

namespace Raft.KeyValue.Tests.Auth;

/// <summary>
/// Verifies that using or revoking a lease requires write permission for all its keys, because revoking the lease deletes them.
/// </summary>
public sealed class AuthLeaseTests
{
    private const long Lease = 7;

    private readonly AuthFixture _fixture = AuthFixture.Enabled();

    public AuthLeaseTests()
    {
        _fixture.AddUserWith("alice", (Kind.Readwrite, "a", "b"));
        _fixture.AddUserWith("bob", (Kind.Readwrite, "b", "c"));
        Assert.Null(_fixture.GetError("alice", new LeaseGrantRequest { ID = Lease, TTL = 10 }));
    }

    [Fact]
    public void Any_existing_user_can_grant_a_lease()
    {
        Assert.Null(_fixture.GetError("bob", new LeaseGrantRequest { ID = 8, TTL = 10 }));
        Assert.Equal(AuthError.UserEmpty, _fixture.GetError("", new LeaseGrantRequest { ID = 9, TTL = 10 }));
        Assert.Equal(AuthError.PermissionDenied, _fixture.GetError("made up", new LeaseGrantRequest { ID = 9, TTL = 10 }));
    }

    [Fact]
    public void Using_or_revoking_a_lease_requires_permission_for_all_of_its_keys()
    {
        Assert.Null(_fixture.GetError("alice", Put("a")));
        Assert.Equal(AuthError.PermissionDenied, _fixture.GetError("bob", Put("b")));
        Assert.Equal(
            AuthError.PermissionDenied, _fixture.GetError("bob", new TxnRequest { Success = { new RequestOp { RequestPut = Put("b") } } }));
        Assert.Equal(AuthError.PermissionDenied, _fixture.GetError("bob", new LeaseRevokeRequest { ID = Lease }));
        Assert.Equal(AuthError.UserEmpty, _fixture.Send(null, new LeaseRevokeRequest { ID = Lease }).Error);
        using (var view = _fixture.Store.Store.OpenView())
        {
            Assert.Equal(AuthError.PermissionDenied, view.CheckAccess(new() { LeaseRevoke = new() { ID = Lease }, Identity = _fixture.As("bob") }));
            Assert.Equal(AuthError.UserEmpty, view.CheckAccess(new() { LeaseRevoke = new() { ID = Lease }, Identity = null }));
            Assert.Null(view.CheckAccess(new() { LeaseRevoke = new() { ID = Lease }, Identity = _fixture.As("alice") }));
        }

        Assert.Equal("1", _fixture.Store.Get("a", _fixture.As("root")));
        Assert.Null(_fixture.GetError("alice", new LeaseRevokeRequest { ID = Lease }));
        Assert.Null(_fixture.Store.Get("a", _fixture.As("root")));
    }

    /// <summary>The leader does not know the auth revision at which its command will be applied.</summary>
    [Fact]
    public void A_root_identity_without_an_auth_revision_can_revoke_a_lease()
    {
        Assert.Null(_fixture.GetError("alice", Put("a")));
        Assert.Null(_fixture.Send(new AuthIdentity { User = AuthState.Root }, new LeaseRevokeRequest { ID = Lease }).Error);
        Assert.Null(_fixture.Store.Get("a", _fixture.As("root")));
    }

    private static PutRequest Put(string key) => new() { Key = Bytes(key), Value = Bytes("1"), Lease = Lease };
}
