// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;
using Kind = Raft.Protocol.Etcd.Permission.Types.Type;

namespace Raft.KeyValue.Tests.Auth;

/// <summary>Tests client sessions with authentication enabled.</summary>
public sealed class AuthSessionTests
{
    private readonly AuthFixture _fixture = AuthFixture.Enabled();

    public AuthSessionTests()
    {
        _fixture.AddUserWith("alice", (Kind.Readwrite, "a", "b"));
        _fixture.AddUserWith("bob", (Kind.Readwrite, "b", "c"));
    }

    [Fact]
    public void A_session_rejects_requests_from_other_users()
    {
        var session = Open("alice");
        var first = Put("alice", session, "a1");
        Assert.Null(first.Error);

        Assert.Equal(first, Put("alice", session, "a1"));
        Assert.Equal(AuthError.PermissionDenied, Put("bob", session, "b1").Error);
        Assert.Equal(AuthError.PermissionDenied, Put("bob", session, "a1").Error);
        Assert.Equal(AuthError.PermissionDenied, _fixture.GetError("bob", new KeepAliveSessionRequest { Session = session }));
        Assert.Equal(AuthError.PermissionDenied, _fixture.GetError("bob", new CloseSessionRequest { Session = session }));
        Assert.Equal(AuthError.UserEmpty, _fixture.GetError("", new OpenSessionRequest()));
        Assert.Equal(AuthError.PermissionDenied, _fixture.GetError("unknown", new OpenSessionRequest()));
        Assert.Null(_fixture.GetError("alice", new CloseSessionRequest { Session = session }));
    }

    [Fact]
    public void An_unowned_session_is_claimed_by_its_first_user()
    {
        _fixture.Do(new AuthDisableRequest());
        var session = Open("");
        _fixture.Do(new AuthEnableRequest());

        Assert.Null(Put("alice", session, "a1").Error);
        Assert.Equal(AuthError.PermissionDenied, Put("bob", session, "b1").Error);
    }

    [Fact]
    public void A_retry_is_denied_if_the_user_has_since_lost_permission()
    {
        var session = Open("alice");
        Assert.Null(Put("alice", session, "a1").Error);
        _fixture.Do(new AuthUserRevokeRoleRequest { Name = "alice", Role = "alice" });
        Assert.Equal(AuthError.PermissionDenied, Put("alice", session, "a1").Error);
    }

    private ulong Open(string user) =>
        Assert.IsType<OpenSessionResponse>(_fixture.Send(_fixture.As(user), new OpenSessionRequest()).Response).Session;

    private CommandResult Put(string user, ulong session, string key) => _fixture.Send(
        _fixture.As(user),
        new PutRequest { Key = Bytes(key), Value = Bytes("1") },
        new SessionStamp { Session = session, Sequence = 1 });
}
