// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Time.Testing;
using Raft.Consensus;
using Raft.InMemory;
using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server;
using Raft.Server.BackgroundTasks;
using Raft.Serving;

namespace Raft.ServerComponents.Tests;

/// <summary>Tests a member's background tasks in isolation.</summary>
public sealed class BackgroundTaskTests : IDisposable
{
    private const ulong Self = 7;

    private readonly EventLog _log = new();
    private readonly FakeTimeProvider _time = new();
    private readonly ConcurrentStore _store = new(new InMemoryOrderedStore());
    private readonly List<Command> _proposed = [];

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Logs_leader_loss_once_and_only_after_a_leader_was_elected()
    {
        var leadership = new LeadershipLog(_log);
        var leader = new MemberId(1);

        leadership.Update(MemberId.None, new Term(1));
        Assert.Empty(_log.Events);
        leadership.Update(leader, new Term(1));
        leadership.Update(leader, new Term(1));
        leadership.Update(MemberId.None, new Term(2));
        leadership.Update(MemberId.None, new Term(3));
        leadership.Update(leader, new Term(4));

        Assert.Equal([nameof(LogMessages.LeaderElected), nameof(LogMessages.LeaderLost), nameof(LogMessages.LeaderElected)], _log.Events);
    }

    [Fact]
    public async Task Publishes_the_attributes_only_if_they_differ_from_the_member_list()
    {
        var listed = new Member { ID = Self };
        var publisher = new AttributePublisher(
            new MemberAttributes { MemberId = Self, Name = "a", ClientUrls = { "http://a:2379" } }, () => [new Member { ID = 8 }, listed],
            ProposeAsync);

        await publisher.PublishAsync();
        Assert.Equal("a", Assert.Single(_proposed).MemberAttributes.Name);
        listed.Name = "a";
        listed.ClientURLs.Add("http://a:2379");
        await publisher.PublishAsync();
        Assert.Single(_proposed);
        listed.ClientURLs.Add("http://old:2379");
        await publisher.PublishAsync();
        Assert.Equal(2, _proposed.Count);
    }

    [Fact]
    public void Removes_tokens_that_have_been_idle_for_longer_than_their_TTL()
    {
        Apply(new() { AuthUserAdd = new() { Name = AuthState.Root, Options = new() { NoPassword = true } } });
        Apply(new() { AuthUserGrantRole = new() { User = AuthState.Root, Role = AuthState.Root } });
        Apply(new() { AuthEnable = new() });
        Apply(new()
        {
            GrantToken = new() { User = AuthState.Root, TokenHash = TokenTable.HashOf("token"), AuthRevision = _store.Auth.Revision },
            TimeUnixMs = _time.GetUtcNow().ToUnixTimeMilliseconds(),
        });
        var cleanup = new TokenCleanup(_store.Tokens, TimeSpan.FromMinutes(5), _time);

        _time.Advance(TimeSpan.FromMinutes(4));
        cleanup.RemoveExpired();
        Assert.Equal(1, _store.Tokens.Count);
        _time.Advance(TimeSpan.FromMinutes(2));
        cleanup.RemoveExpired();
        Assert.Equal(0, _store.Tokens.Count);
    }

    [Fact]
    public async Task A_periodic_task_runs_again_after_a_failure()
    {
        using var runner = new BackgroundTaskRunner(TimeProvider.System, _log);
        var second = new TaskCompletionSource();
        var runs = 0;
        runner.StartPeriodic(
            "A task",
            _ => ++runs == 1 ? throw new InvalidOperationException("the first run fails") : Task.FromResult(second.TrySetResult()));

        await second.Task.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
        await runner.StopAsync();

        Assert.Contains(nameof(LogMessages.BackgroundTaskFailed), _log.Events);
    }

    [Fact]
    public async Task Logs_task_failures_but_not_cancellations()
    {
        using var runner = new BackgroundTaskRunner(_time, _log);
        runner.Start("A failing task", _ => throw new InvalidOperationException("the task fails"));
        runner.Start("A waiting task", new TaskCompletionSource().Task.WaitAsync);

        await Until.TrueAsync("the error is logged", () => !_log.Events.IsEmpty);
        await runner.StopAsync();

        Assert.Equal(nameof(LogMessages.BackgroundTaskEnded), Assert.Single(_log.Events));
    }

    private Task ProposeAsync(Command command)
    {
        _proposed.Add(command);
        return Task.CompletedTask;
    }

    private void Apply(Command command)
    {
        var transaction = _store.Begin();
        Assert.Null(transaction.Apply(command).Error);
        _store.Commit(transaction);
    }
}
