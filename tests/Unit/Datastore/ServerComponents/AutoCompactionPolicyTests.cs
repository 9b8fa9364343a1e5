// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Raft.Server.Settings;
using Raft.Server.Upkeep.Space;
using Raft.Storage;

namespace Raft.ServerComponents.Tests;

/// <summary>Tests when automatic compaction runs, and which revisions it keeps.</summary>
public sealed class AutoCompactionPolicyTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly Store _store = new();

    [Theory]
    [InlineData("10m", 10, 1)]
    [InlineData("1", 60, 6)]
    public async Task Compacts_history_that_is_older_than_the_period(string retention, int periodMinutes, int intervalMinutes)
    {
        var compaction = Compaction("periodic", retention, out var interval);
        Assert.Equal(TimeSpan.FromMinutes(intervalMinutes), interval);

        await RunAsync(compaction, interval, TimeSpan.FromMinutes(periodMinutes) - interval);
        Assert.Empty(_store.Requested);

        // The store advances by one revision per evaluation, and each period has ten evaluations.
        await RunAsync(compaction, interval, 2 * interval);
        Assert.Equal([1], _store.Requested);
        await RunAsync(compaction, interval, TimeSpan.FromMinutes(2 * periodMinutes));
        Assert.Equal([1, 11, 21], _store.Requested);
    }

    [Fact]
    public async Task Compacts_hourly_if_the_retention_period_is_long()
    {
        var compaction = Compaction("periodic", "24h", out var interval);
        Assert.Equal(TimeSpan.FromMinutes(6), interval);

        await RunAsync(compaction, interval, TimeSpan.FromHours(24) - interval);
        Assert.Empty(_store.Requested);
        await RunAsync(compaction, interval, TimeSpan.FromHours(3));
        Assert.Equal([1, 11, 21], _store.Requested);
    }

    [Fact]
    public async Task A_member_compacts_only_after_it_becomes_the_leader()
    {
        _store.IsLeader = false;
        var compaction = Compaction("periodic", "10m", out var interval);
        await RunAsync(compaction, interval, TimeSpan.FromMinutes(35));
        Assert.Empty(_store.Requested);

        _store.IsLeader = true;
        await RunAsync(compaction, interval, interval);
        Assert.Equal([26], _store.Requested);
    }

    [Fact]
    public async Task Only_the_time_for_which_the_member_has_run_counts_across_restarts()
    {
        var (halfHour, interval) = (TimeSpan.FromMinutes(30), TimeSpan.FromMinutes(6));
        for (var start = 0; start < 3; start++)
        {
            Assert.Empty(_store.Requested);
            await RunAsync(Compaction("periodic", "1h", out _), interval, halfHour);
            _time.Advance(TimeSpan.FromDays(365));
        }

        Assert.Equal([1], _store.Requested);
    }

    [Fact]
    public async Task Compacts_although_the_ages_cannot_be_saved()
    {
        _store.IsFull = true;
        await RunAsync(Compaction("periodic", "10m", out var interval), interval, TimeSpan.FromMinutes(11));
        Assert.Equal([1], _store.Requested);
    }

    [Fact]
    public async Task Retries_a_failed_compaction()
    {
        var compaction = Compaction("periodic", "10m", out var interval);
        _store.Problem = "no leader";
        await RunAsync(compaction, interval, TimeSpan.FromMinutes(12));
        Assert.Equal([1, 2], _store.Requested);
        _store.Problem = null;
        await RunAsync(compaction, interval, TimeSpan.FromMinutes(5));
        Assert.Equal([1, 2, 3], _store.Requested);
    }

    [Fact]
    public async Task Keeps_the_configured_number_of_revisions()
    {
        var compaction = Compaction("revision", "100", out var interval);
        Assert.Equal(TimeSpan.FromMinutes(5), interval);
        _store.Current = 100;
        await compaction.RunOnceAsync();
        Assert.Empty(_store.Requested);

        _store.Current = 150;
        await compaction.RunOnceAsync();
        await compaction.RunOnceAsync();
        Assert.Equal([50], _store.Requested);
        _store.Current = 1000;
        _store.IsLeader = false;
        await compaction.RunOnceAsync();
        _store.IsLeader = true;
        await compaction.RunOnceAsync();
        Assert.Equal([50, 900], _store.Requested);
    }

    [Fact]
    public async Task Does_not_compact_revisions_that_a_client_has_already_compacted()
    {
        var compaction = Compaction("revision", "100", out _);
        (_store.Current, _store.Compacted) = (150, 60);
        await compaction.RunOnceAsync();
        Assert.Empty(_store.Requested);
    }

    [Theory]
    [InlineData("periodic", "0")]
    [InlineData("periodic", "0s")]
    [InlineData("revision", "0")]
    public void Automatic_compaction_is_disabled_by_default(string mode, string retention) =>
        Assert.Null(AutoCompactionPolicy.Create(Settings(mode, retention), []));

    [Fact]
    public void Rejects_a_duration_in_revision_mode() =>
        Assert.Contains(
            "invalid number of revisions", Assert.Throws<SettingException>(() => Settings("revision", "5m")).Message,
            StringComparison.Ordinal);

    private AutoCompaction Compaction(string mode, string retention, out TimeSpan interval)
    {
        var policy = AutoCompactionPolicy.Create(Settings(mode, retention), _store.Ages)!;
        interval = policy.Interval;
        return new(policy, _store, _time, NullLogger.Instance);
    }

    private static AutoCompactionSettings Settings(string mode, string retention) =>
        (AutoCompactionSettings.Off with { Mode = Enum.Parse<AutoCompactionMode>(mode, ignoreCase: true) }).WithRetention(retention);

    /// <summary>Evaluates the policy once per interval, and advances the store by one revision each time.</summary>
    private async Task RunAsync(AutoCompaction compaction, TimeSpan interval, TimeSpan duration)
    {
        for (var passed = TimeSpan.Zero; passed < duration; passed += interval)
        {
            await compaction.RunOnceAsync();
            _store.Current++;
            _time.Advance(interval);
        }
    }

    private sealed class Store : ICompactionTarget
    {
        public List<long> Requested { get; } = [];

        public bool IsLeader { get; set; } = true;

        public long Current { get; set; } = 1;

        public long Compacted { get; set; } = -1;

        public string? Problem { get; set; }

        public (long Current, long Compacted) Revisions => (Current, Compacted);

        public IReadOnlyList<RevisionAge> Ages { get; private set; } = [];

        public bool IsFull { get; set; }

        public IReadOnlyList<RevisionAge> ReadAges() => Ages;

        public void WriteAges(IReadOnlyList<RevisionAge> ages) => Ages = IsFull ? throw new IOException("No space left") : ages;

        public Task<string?> CompactAsync(long revision)
        {
            Requested.Add(revision);
            if (Problem is null) Compacted = revision;
            return Task.FromResult(Problem);
        }
    }
}
