// SPDX-License-Identifier: Apache-2.0

using Raft.InMemory;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.Limits.Tests;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Calls.Authentication;
using Raft.Serving;

namespace Raft.ServerComponents.Tests;

/// <summary>
/// Verifies that every failed login performs the same hashing work, so that its duration does not reveal whether the user exists.
/// </summary>
public sealed class PasswordCheckTests : IDisposable
{
    private const int Cost = 4;
    private const string Hash = "$2a$04$abcdefghijklmnopqrstuuAbCdEfGhIjKlMnOpQrStUvWxYz01234";

    private readonly ConcurrentStore _store = new(new InMemoryOrderedStore());
    private readonly List<string> _hashes = [];

    public PasswordCheckTests()
    {
        Apply(
            new()
            {
                AuthUserAdd = new()
                {
                    Name = AuthState.Root,
                    HashedPassword = Convert.ToBase64String(System.Text.Encoding.ASCII.GetBytes(Hash)),
                },
            });
        Apply(new() { AuthUserAdd = new() { Name = "machine", Options = new() { NoPassword = true } } });
        Apply(new() { AuthUserGrantRole = new() { User = AuthState.Root, Role = AuthState.Root } });
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Every_failed_login_computes_one_hash_of_the_same_cost()
    {
        Apply(new() { AuthEnable = new() });
        Assert.Equal(AuthError.Failed, await LoginAsync(AuthState.Root));
        Assert.Equal(AuthError.Failed, await LoginAsync("unknown"));
        Assert.Equal(AuthError.NoPasswordUser, await LoginAsync("machine"));

        Assert.Equal(3, _hashes.Count);
        Assert.All(_hashes, static hash => Assert.StartsWith("$2a$04$", hash, StringComparison.Ordinal));
        Assert.All(_hashes, static hash => Assert.Equal(Hash.Length, hash.Length));
    }

    [Fact]
    public async Task Logins_skip_password_hashing_while_authentication_is_disabled()
    {
        foreach (var user in new[] { AuthState.Root, "unknown", "machine" })
        {
            Assert.Equal(AuthError.NotEnabled, await LoginAsync(user));
        }

        Assert.Empty(_hashes);
    }

    /// <summary>bcrypt rejects a malformed hash immediately, which would reveal that a user does not exist.</summary>
    [Fact]
    public async Task The_dummy_hash_for_unknown_users_is_a_valid_bcrypt_hash()
    {
        Apply(new() { AuthEnable = new() });
        await LoginAsync("unknown");
        Assert.False(BCrypt.Net.BCrypt.Verify("wrong", Assert.Single(_hashes)));
    }

    private Task<StoreError?> LoginAsync(string user) => PasswordCheck.RunAsync(
        _store.Auth, new PasswordHashing(Cost, Matches, TestLimits.Create(), TimeProvider.System), new KnownPasswords(_store),
        new AuthenticateRequest { Name = user, Password = "wrong" }, Call.Of(new FakeCall().Context), default);

    private bool Matches(string password, string hash)
    {
        _hashes.Add(hash);
        return false;
    }

    private void Apply(Command command)
    {
        var transaction = _store.Begin();
        Assert.Null(transaction.Apply(command).Error);
        _store.Commit(transaction);
    }
}
