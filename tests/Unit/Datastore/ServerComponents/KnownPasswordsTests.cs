// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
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

/// <summary>Counts the hashes of repeated logins. One hash runs at a time, takes a minute, and is the password itself.</summary>
public sealed class KnownPasswordsTests : IDisposable
{
    private const int UsersMax = 3;
    private const string User = "user";
    private const string Password = "secret";

    private readonly InMemoryOrderedStore _disk = new();
    private readonly ConcurrentStore _store;
    private readonly ManualResetEventSlim _mayHash = new(initialState: true);
    private readonly FakeTimeProvider _time = new();
    private readonly KnownPasswords _known;
    private readonly PasswordHashing _passwords;
    private int _hashes;

    public KnownPasswordsTests()
    {
        _store = new(_disk);
        _known = new(_store, UsersMax);
        _passwords = new(bcryptCost: 4, Matches, TestLimits.Create(), _time);
        AddUser(AuthState.Root, "root's");
        AddUser(User, Password);
        Apply(new() { AuthUserGrantRole = new() { User = AuthState.Root, Role = AuthState.Root } });
        Apply(new() { AuthEnable = new() });
    }

    public void Dispose()
    {
        _store.Dispose();
        _disk.Dispose();
        _mayHash.Dispose();
    }

    [Fact]
    public async Task A_wave_of_logins_of_one_user_costs_one_hash()
    {
        _mayHash.Reset();
        var wave = Task.WhenAll(Enumerable.Range(0, 30).Select(_ => LoginAsync(User, Password)));
        _mayHash.Set();

        Assert.All(await wave, Assert.Null);
        Assert.Equal(1, _hashes);
    }

    [Fact]
    public async Task Each_wrong_guess_costs_a_hash_and_leaves_the_password_known()
    {
        Assert.Null(await LoginAsync(User, Password));

        Assert.Equal(AuthError.Failed, await LoginAsync(User, "wrong"));
        Assert.Equal(AuthError.Failed, await LoginAsync(User, "wrong"));
        Assert.Equal(AuthError.Failed, await LoginAsync(AuthState.Root, Password));
        Assert.Equal(AuthError.Failed, await LoginAsync("unknown", Password));
        Assert.Equal(5, _hashes);

        Assert.Null(await LoginAsync(User, Password));
        Assert.Equal(5, _hashes);
    }

    /// <summary>Otherwise, a wait or a refusal would show that a guess is wrong, and cost no hash.</summary>
    [Fact]
    public async Task A_known_password_waits_for_its_turn_and_is_refused_like_any_other()
    {
        Assert.Null(await LoginAsync(User, Password));
        _mayHash.Reset();
        var first = LoginAsync(User, "wrong");
        var hasty = LoginAsync(User, Password, timeout: "119S");
        var patient = LoginAsync(User, Password);
        var hasOvertaken = hasty.IsCompleted || patient.IsCompleted;
        _mayHash.Set();

        Assert.False(hasOvertaken);
        Assert.Equal(AuthError.Failed, await first);
        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => hasty)).StatusCode);
        Assert.Null(await patient);
        Assert.Equal(2, _hashes);
    }

    [Theory]
    [InlineData("change")]
    [InlineData("delete")]
    [InlineData("disable")]
    public async Task A_revocation_takes_effect_at_once(string revocation)
    {
        Assert.Null(await LoginAsync(User, Password));

        Revoke(revocation);

        Assert.Equal(revocation == "disable" ? AuthError.NotEnabled : AuthError.Failed, await LoginAsync(User, Password));
    }

    [Theory]
    [InlineData("change")]
    [InlineData("delete")]
    [InlineData("disable")]
    public async Task A_revocation_drops_the_digest_without_a_further_login(string revocation)
    {
        Assert.Null(await LoginAsync(User, Password));
        Assert.Equal(1, _known.Count);

        Revoke(revocation);

        Assert.Equal(0, _known.Count);
    }

    /// <summary>The test edits a record behind the store's back, which only a scan of all digests would notice.</summary>
    [Fact]
    public async Task A_revocation_visits_only_the_digest_of_its_user()
    {
        Assert.Null(await LoginAsync(User, Password));
        Assert.Null(await LoginAsync(AuthState.Root, "root's"));
        _store.Auth.FindUser(AuthState.Root)!.PasswordHash = Google.Protobuf.ByteString.Empty;

        Revoke("change");

        Assert.Equal(1, _known.Count);
    }

    [Fact]
    public async Task A_snapshot_drops_only_the_digests_of_changed_passwords()
    {
        Assert.Null(await LoginAsync(User, Password));
        Assert.Null(await LoginAsync(AuthState.Root, "root's"));
        var other = new KeyValueStore(_disk);
        var transaction = other.Begin();
        transaction.Apply(new() { AuthUserDelete = new() { Name = User }, Identity = new() { User = AuthState.Root } });
        other.Commit(transaction);

        _store.Reload();

        Assert.Equal(1, _known.Count);
    }

    [Fact]
    public async Task A_digest_fits_no_other_hash_even_before_it_is_dropped()
    {
        Assert.Null(await LoginAsync(User, Password));
        var user = _store.Auth.FindUser(User)!;
        var changed = new UserRecord(user) { PasswordHash = Google.Protobuf.ByteString.CopyFromUtf8("new") };

        Assert.True(_known.Contains(user, Password));
        Assert.False(_known.Contains(changed, Password));
    }

    [Fact]
    public async Task A_password_that_changes_during_its_hash_is_not_remembered()
    {
        _mayHash.Reset();
        var login = LoginAsync(User, Password);
        Revoke("change");
        _mayHash.Set();
        await login;

        Assert.Equal(0, _known.Count);
    }

    [Fact]
    public async Task The_number_of_digests_is_bounded_and_includes_the_latest()
    {
        for (var number = 1; number <= 2 * UsersMax; number++)
        {
            var name = $"user{number}";
            AddUser(name, Password);
            Assert.Null(await LoginAsync(name, Password));
            Assert.Null(await LoginAsync(name, Password));

            Assert.Equal(number, _hashes);
            Assert.Equal(Math.Min(number, UsersMax), _known.Count);
        }
    }

    private static string Encode(string hash) => Convert.ToBase64String(Encoding.ASCII.GetBytes(hash));

    private Task<StoreError?> LoginAsync(string user, string password, string? timeout = null)
    {
        var context = new FakeCall().Context;
        context.Request.Headers.GrpcTimeout = timeout;
        var request = new AuthenticateRequest { Name = user, Password = password };
        return PasswordCheck.RunAsync(_store.Auth, _passwords, _known, request, Call.Of(context), default);
    }

    private bool Matches(string password, string hash)
    {
        _mayHash.Wait();
        _hashes++;
        _time.Advance(TimeSpan.FromMinutes(1));
        return password == hash;
    }

    private void AddUser(string name, string password) =>
        Apply(new() { AuthUserAdd = new() { Name = name, HashedPassword = Encode(password) } });

    private void Revoke(string revocation) => Apply(revocation switch
    {
        "change" => new() { AuthUserChangePassword = new() { Name = User, HashedPassword = Encode("new") } },
        "delete" => new() { AuthUserDelete = new() { Name = User } },
        _ => new() { AuthDisable = new() },
    });

    private void Apply(Command command)
    {
        command.Identity = new() { User = AuthState.Root, AuthRevision = _store.Auth.Revision };
        var transaction = _store.Begin();
        Assert.Null(transaction.Apply(command).Error);
        _store.Commit(transaction);
    }
}
