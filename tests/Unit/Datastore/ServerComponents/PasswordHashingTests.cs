// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Raft.InMemory;
using Raft.Limits.Tests;
using Raft.Server.Calls;
using Raft.Server.Calls.Authentication;
using Raft.Server.Limits;
using Raft.Serving;

namespace Raft.ServerComponents.Tests;

/// <summary>Tests the queue of logins, with one hash at a time. Each takes a minute, and needs the test's consent.</summary>
public sealed class PasswordHashingTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly LimitTable _limits = TestLimits.Create();
    private readonly SemaphoreSlim _consent = new(0);
    private readonly List<string> _hashed = [];
    private readonly ConcurrentStore _store = new(new InMemoryOrderedStore());
    private readonly PasswordHashing _passwords;

    public PasswordHashingTests() => _passwords = new(bcryptCost: 4, Hash, _limits, _time);

    public void Dispose()
    {
        _consent.Dispose();
        _store.Dispose();
    }

    [Fact]
    public async Task Logins_that_have_timed_out_do_not_delay_the_next_one_of_their_address()
    {
        using var leaving = new CancellationTokenSource();
        var others = Enumerable.Range(0, 20).Select(_ => LoginAsync("other", address: 1)).ToList();
        var abandoned = Task.WhenAll(Enumerable.Range(0, 500).Select(_ => LoginAsync("gone", address: 2, cancellation: leaving.Token)));
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned);

        var next = LoginAsync("next", address: 2);
        _consent.Release(100);

        await Task.WhenAll([.. others, next]);
        Assert.InRange(_hashed.IndexOf("next"), 1, 2);
    }

    [Fact]
    public async Task A_login_with_less_time_than_two_hashes_is_refused_only_while_others_wait()
    {
        Task[] first = [LoginAsync("first"), LoginAsync("second")];
        var hasty = LoginAsync("hasty", timeout: "119S");
        Task[] rest = [LoginAsync("patient", timeout: "10M"), LoginAsync("last", timeout: "119S")];

        _consent.Release(100);

        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => hasty)).StatusCode);
        await Task.WhenAll([.. first, .. rest]);
        Assert.Equal(["first", "second", "patient", "last"], _hashed);
        Assert.Equal(1, _limits.PasswordHashes.Refusals);
    }

    private Task<bool> LoginAsync(string password, byte address = 1, string? timeout = null, CancellationToken cancellation = default)
    {
        var context = new FakeCall(address).Context;
        context.Request.Headers.GrpcTimeout = timeout;
        var call = Call.Of(context);
        return _passwords.MatchesAsync(password, user: null, new KnownPasswords(_store), call.Caller, call.Deadline, cancellation);
    }

    private bool Hash(string password, string hash)
    {
        _consent.Wait();
        _hashed.Add(password);
        _time.Advance(TimeSpan.FromMinutes(1));
        return true;
    }
}
