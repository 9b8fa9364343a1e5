// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Raft.InMemory;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Serving.Tests;

public sealed class TokenTableTests : IDisposable
{
    private const long TtlMs = 1000;

    private readonly ConcurrentStore _store = new(new InMemoryOrderedStore());
    private readonly FakeTimeProvider _time = new();

    public TokenTableTests()
    {
        _store.Tokens.Time = _time;
        foreach (var user in new[] { AuthState.Root, "alice", "bob" })
            Execute(new AuthUserAddRequest { Name = user, Options = new UserAddOptions { NoPassword = true } });
        Execute(new AuthUserGrantRoleRequest { User = AuthState.Root, Role = AuthState.Root });
        Execute(new AuthEnableRequest());
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_lookup_extends_the_lifetime_of_a_token()
    {
        Assert.IsType<AuthenticateResponse>(Grant("alice", "t").Response);
        Assert.Null(FindUser("unknown"));
        _time.Advance(TimeSpan.FromMilliseconds(TtlMs));
        Assert.Equal("alice", FindUser("t"));
        _time.Advance(TimeSpan.FromMilliseconds(TtlMs));
        Assert.Equal("alice", FindUser("t"));
        _time.Advance(TimeSpan.FromMilliseconds(TtlMs + 1));
        Assert.Null(FindUser("t"));
        Assert.Equal(0, _store.Tokens.Count);
    }

    [Fact]
    public void Applying_a_grant_again_after_a_restart_does_not_revive_an_expired_token()
    {
        Grant("alice", "t");
        var grantedUnixMs = _time.GetUtcNow().ToUnixTimeMilliseconds();
        _time.Advance(TimeSpan.FromMilliseconds(TtlMs + 1));
        _store.Tokens.Clear();
        Apply(new Command { GrantToken = CreateGrant("alice", "t"), TimeUnixMs = grantedUnixMs });
        Assert.Null(FindUser("t"));
    }

    [Theory]
    [InlineData(-10)]
    [InlineData(10)]
    public void A_new_token_has_its_lifetime_regardless_of_the_clock_of_its_issuer(int minutes)
    {
        _store.Tokens.MarkCurrent();
        var issued = _time.GetUtcNow().AddMinutes(minutes).ToUnixTimeMilliseconds();
        foreach (var user in (string[])["alice", "bob"])
            Apply(new() { GrantToken = CreateGrant(user, user), TimeUnixMs = issued });
        _time.Advance(TimeSpan.FromMilliseconds(TtlMs - 1));
        Assert.Equal("alice", FindUser("alice"));
        _time.Advance(TimeSpan.FromMilliseconds(2));
        Assert.Null(FindUser("bob"));
    }

    [Fact]
    public void Removes_expired_tokens()
    {
        Grant("alice", "old");
        _time.Advance(TimeSpan.FromMilliseconds(10));
        Grant("bob", "new");
        _store.Tokens.RemoveExpired(TimeSpan.FromMilliseconds(5));
        Assert.Equal((1, "bob"), (_store.Tokens.Count, FindUser("new")));
    }

    [Fact]
    public void Rejects_a_grant_if_users_have_changed_since_the_password_was_verified()
    {
        var grant = CreateGrant("alice", "t");
        Execute(new AuthUserAddRequest { Name = "new", Options = new UserAddOptions { NoPassword = true } });
        Assert.Equal(AuthError.OldRevision, Apply(Command(grant)).Error);
        Assert.Equal(0, _store.Tokens.Count);
        Execute(new AuthDisableRequest());
        Assert.Equal(AuthError.NotEnabled, Grant("alice", "t").Error);
    }

    [Fact]
    public void Changing_a_password_deleting_a_user_or_disabling_authentication_revokes_tokens()
    {
        GrantAll();
        Execute(new AuthUserChangePasswordRequest { Name = "alice" });
        Assert.Equal((null, "bob"), (FindUser("alice"), FindUser("bob")));
        GrantAll();
        Execute(new AuthUserDeleteRequest { Name = "bob" });
        Assert.Equal(("alice", null), (FindUser("alice"), FindUser("bob")));
        Grant(AuthState.Root, "root");
        Execute(new AuthDisableRequest());
        Assert.Equal(0, _store.Tokens.Count);
    }

    [Fact]
    public void A_revocation_visits_no_tokens_but_leaves_them_to_the_periodic_removal()
    {
        GrantAll();

        Execute(new AuthUserChangePasswordRequest { Name = "alice" });
        Grant("alice", "new");

        Assert.Equal((3, null, "alice"), (_store.Tokens.Count, FindUser("alice"), FindUser("new")));
        _store.Tokens.RemoveExpired(TimeSpan.FromMilliseconds(TtlMs));
        Assert.Equal(2, _store.Tokens.Count);
    }

    [Fact]
    public void Installing_a_snapshot_revokes_all_tokens()
    {
        GrantAll();
        _store.Reload();
        Assert.Equal(0, _store.Tokens.Count);
    }

    private void GrantAll()
    {
        Grant("alice", "alice");
        Grant("bob", "bob");
    }

    private string? FindUser(string token) => _store.Tokens.FindUser(token, TimeSpan.FromMilliseconds(TtlMs));

    private CommandResult Grant(string user, string token) => Apply(Command(CreateGrant(user, token)));

    private TokenGrant CreateGrant(string user, string token) =>
        new() { User = user, TokenHash = TokenTable.HashOf(token), AuthRevision = _store.Auth.Revision };

    /// <summary>Executes a request as root.</summary>
    private void Execute(IMessage request)
    {
        var command = Command(request);
        command.Identity = new AuthIdentity { User = AuthState.Root, AuthRevision = _store.Auth.Revision };
        Assert.Null(Apply(command).Error);
    }

    private CommandResult Apply(Command command)
    {
        if (command.TimeUnixMs == 0)
            command.TimeUnixMs = _time.GetUtcNow().ToUnixTimeMilliseconds();
        var transaction = _store.Begin();
        var result = transaction.Apply(command);
        _store.Commit(transaction);
        return result;
    }
}
