// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Time.Testing;
using Raft.Consensus;
using Raft.InMemory;
using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server;
using Raft.Server.Upkeep;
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
    public async Task A_grant_with_an_old_time_counts_as_new_only_while_the_member_is_up_to_date()
    {
        Apply(new() { AuthUserAdd = new() { Name = AuthState.Root, Options = new() { NoPassword = true } } });
        Apply(new() { AuthUserGrantRole = new() { User = AuthState.Root, Role = AuthState.Root } });
        Apply(new() { AuthEnable = new() });
        _store.Tokens.Time = _time;
        var (hasLeader, barrier) = (true, new TaskCompletionSource());
        var clock = new TokenClock(_store.Tokens, () => hasLeader, () => barrier.Task);
        for (var outage = 0; outage < 2; outage++)
        {
            var update = clock.UpdateAsync(TestContext.Current.CancellationToken);
            Assert.False(IsOldGrantValid());
            barrier.SetResult();
            await update;
            Assert.True(IsOldGrantValid());
            (hasLeader, barrier) = (false, new());
            _time.Advance(TimeSpan.FromHours(1));
        }

        bool IsOldGrantValid()
        {
            var grant = new TokenGrant { User = AuthState.Root, TokenHash = TokenTable.HashOf("t"), AuthRevision = _store.Auth.Revision };
            Apply(new() { GrantToken = grant, TimeUnixMs = _time.GetUtcNow().AddMinutes(-10).ToUnixTimeMilliseconds() });
            return _store.Tokens.FindUser("t", TimeSpan.FromMinutes(5)) is not null;
        }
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
