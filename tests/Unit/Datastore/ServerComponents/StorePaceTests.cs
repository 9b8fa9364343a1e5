// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Time.Testing;
using Raft.Server.Pacing;

namespace Raft.ServerComponents.Tests;

public sealed class StorePaceTests
{
    private const int SliceMs = 5;
    private const int RunMs = 10_000;

    /// <summary>Sending this much counts as a slice.</summary>
    private const int SliceBytes = 419_431;

    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(2, 0, 3, 1)]
    [InlineData(2, 100, 1, 0.5)]
    [InlineData(2, 5_000, 1, 0.5)]
    [InlineData(2, 100, 5, 0.1)]
    [InlineData(1, 100, 1, 0.5)]
    [InlineData(4, 100, 1, 1)]
    [InlineData(8, 100, 4, 0.5)]
    public void Jobs_share_a_quarter_of_the_processors_while_there_are_clients(int processors, int requestsPerSecond, int jobs, double each)
    {
        var pace = CreatePace(requestsPerSecond, processors);

        var shares = Run([.. Enumerable.Range(0, jobs).Select(_ => pace.Begin(StorePace.Patience, CancellationToken.None))]);

        Assert.All(shares, share => Assert.Equal(each, share, tolerance: 0.01));
    }

    [Theory]
    [InlineData(0, false, 1)]
    [InlineData(100, false, 0.5)]
    [InlineData(100, true, 0.05)]
    [InlineData(5_000, false, 0.05)]
    public void A_backup_takes_a_tenth_of_the_budget_from_a_busy_member(int requestsPerSecond, bool isUnderLoad, double share)
    {
        var backup = CreatePace(requestsPerSecond, isUnderLoad: isUnderLoad).BeginBackup(CancellationToken.None);
        Assert.Equal(share, Run(backup)[0], tolerance: 0.01);
    }

    [Fact]
    public void A_backup_leaves_the_rest_of_the_budget_to_other_jobs()
    {
        var pace = CreatePace(5_000);
        var shares = Run(pace.BeginBackup(CancellationToken.None), pace.Begin(StorePace.Patience, CancellationToken.None));
        Assert.Equal(0.05, shares[0], tolerance: 0.01);
        Assert.Equal(0.45, shares[1], tolerance: 0.01);
    }

    [Fact]
    public void A_job_stops_pausing_after_twenty_minutes_without_starving_a_later_one()
    {
        var pace = CreatePace(5_000);
        var old = pace.BeginBackup(CancellationToken.None);
        _time.Advance(TimeSpan.FromMinutes(20));

        var shares = Run(old, pace.Begin(StorePace.Patience, CancellationToken.None));

        Assert.Equal(1, shares[0], tolerance: 0.01);
        Assert.Equal(0.5, shares[1], tolerance: 0.01);
    }

    [Theory]
    [InlineData(5, 1)]
    [InlineData(20, 0.75)]
    [InlineData(600, 0.5)]
    public void A_job_stops_pausing_long_before_its_timeout(int timeoutSeconds, double share)
    {
        var job = CreatePace(5_000).Begin(StorePace.GetPatience(TimeSpan.FromSeconds(timeoutSeconds)), CancellationToken.None);
        Assert.Equal(share, Run(job)[0], tolerance: 0.01);
    }

    [Fact]
    public void A_stalled_read_delays_the_jobs_for_at_most_a_second()
    {
        var pace = CreatePace(100);
        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(TimeSpan.FromSeconds(1), pace.Pay(TimeSpan.FromMinutes(1)));
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(0.5, Run(pace.Begin(StorePace.Patience, CancellationToken.None))[0], tolerance: 0.01);
    }

    [Fact]
    public async Task A_scan_pays_for_each_slice_and_can_be_canceled_in_its_pause()
    {
        using var cancellation = new CancellationTokenSource();
        var paid = new TaskCompletionSource<TimeSpan>(TaskCreationOptions.RunContinuationsAsynchronously);
        var job = new StoreJob(work => TimeSpan.FromHours(paid.TrySetResult(work) ? 1 : 0), StorePace.Patience, _time, cancellation.Token);
        var scan = job.RunAsync<int>(() =>
        {
            for (; ; job.Yield())
                _time.Advance(TimeSpan.FromMilliseconds(1));
        });

        Assert.Equal(SliceMs, (await paid.Task).TotalMilliseconds);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => scan);
        Assert.Equal(SliceMs, (_time.GetUtcNow() - _time.Start).TotalMilliseconds);
    }

    private StorePace CreatePace(int requestsPerSecond, int processors = 2, bool isUnderLoad = false) =>
        new(() => ((long)((_time.GetUtcNow() - _time.Start).TotalSeconds * requestsPerSecond), isUnderLoad), processors, _time);

    /// <summary>Returns the share of the time in which each job has worked.</summary>
    private double[] Run(params StoreJob[] jobs)
    {
        var (pauses, workedMs) = (Array.ConvertAll(jobs, _ => Task.CompletedTask), new int[jobs.Length]);
        for (var ms = 0; ms < RunMs; ms++)
        {
            var working = Enumerable.Range(0, jobs.Length).Where(job => pauses[job].IsCompleted).ToList();
            _time.Advance(TimeSpan.FromMilliseconds(1));
            foreach (var job in working.Where(job => ++workedMs[job] % SliceMs == 0))
                pauses[job] = jobs[job].YieldAfterSendingAsync(SliceBytes);
        }

        return Array.ConvertAll(workedMs, ms => (double)ms / RunMs);
    }
}
