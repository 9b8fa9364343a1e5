// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Time.Testing;
using Raft.Limits.Tests;
using Raft.Server.Limits.Pacing;

namespace Raft.ServerComponents.Tests;

public sealed class StorePaceTests
{
    private const int SliceMs = 5;
    private const int RunMs = 10_000;

    /// <summary>Sending this much counts as a slice.</summary>
    private const int SliceBytes = 419_431;

    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(2, false, 3, 1)]
    [InlineData(2, true, 1, 0.5)]
    [InlineData(2, true, 5, 0.1)]
    [InlineData(1, true, 1, 0.5)]
    [InlineData(4, true, 1, 1)]
    [InlineData(8, true, 4, 0.5)]
    public void Jobs_share_a_quarter_of_the_processors_while_requests_queue(int processors, bool hasQueue, int jobs, double each)
    {
        var pace = CreatePace(hasQueue, processors);

        var shares = Run([.. Enumerable.Range(0, jobs).Select(_ => pace.Begin(StorePace.YieldTime, CancellationToken.None))]);

        Assert.All(shares, share => Assert.Equal(each, share, tolerance: 0.01));
    }

    [Theory]
    [InlineData(4, 4, 1)]
    [InlineData(4, 6, 1)]
    [InlineData(4, 8, 0.5)]
    [InlineData(40, 50, 1)]
    [InlineData(0.1, 0.3, 1)]
    public void A_job_pauses_only_if_clients_wait_longer_than_before(double usualMs, double laterMs, double share)
    {
        var pace = CreatePace(hasQueue: false);
        Run(() => pace.Delay.Add(TimeSpan.FromMilliseconds(usualMs)));

        var shares = Run(() => pace.Delay.Add(TimeSpan.FromMilliseconds(laterMs)), pace.Begin(StorePace.YieldTime, CancellationToken.None));

        Assert.Equal(share, shares[0], tolerance: 0.02);
    }

    [Fact]
    public void A_job_regains_its_speed_when_the_delay_is_usual_again()
    {
        var pace = CreatePace(hasQueue: false);
        var job = pace.Begin(StorePace.YieldTime, CancellationToken.None);
        Run(() => pace.Delay.Add(TimeSpan.FromMilliseconds(4)));
        Run(() => pace.Delay.Add(TimeSpan.FromMilliseconds(20)), job);

        Assert.InRange(Run(() => pace.Delay.Add(TimeSpan.FromMilliseconds(4)), job)[0], 0.85, 0.95);
        Assert.Equal(1, Run(() => pace.Delay.Add(TimeSpan.FromMilliseconds(4)), job)[0], tolerance: 0.01);
    }

    [Theory]
    [InlineData(100, 100, 100)]
    [InlineData(100, 150, 50)]
    [InlineData(100, 200, 0)]
    [InlineData(1, 500, 0)]
    public void The_wait_for_a_core_or_the_disk_counts_as_a_pause(int cpuMs, int elapsedMs, int pauseMs)
    {
        var pace = CreatePace();
        _time.Advance(TimeSpan.FromMinutes(1));

        var pause = pace.Pay(new(TimeSpan.FromMilliseconds(cpuMs), TimeSpan.FromMilliseconds(elapsedMs)));

        Assert.Equal(pauseMs, pause.TotalMilliseconds, tolerance: SliceMs);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0.05)]
    public void A_backup_takes_a_tenth_of_the_budget_while_requests_queue(bool hasQueue, double share)
    {
        var backup = CreatePace(hasQueue).BeginBackup(CancellationToken.None);
        Assert.Equal(share, Run(backup)[0], tolerance: 0.01);
    }

    [Fact]
    public void A_backup_leaves_the_rest_of_the_budget_to_other_jobs()
    {
        var pace = CreatePace();
        var shares = Run(pace.BeginBackup(CancellationToken.None), pace.Begin(StorePace.YieldTime, CancellationToken.None));
        Assert.Equal(0.05, shares[0], tolerance: 0.01);
        Assert.Equal(0.45, shares[1], tolerance: 0.01);
    }

    [Fact]
    public void A_job_stops_pausing_after_twenty_minutes_without_starving_a_later_one()
    {
        var pace = CreatePace();
        var old = pace.BeginBackup(CancellationToken.None);
        _time.Advance(TimeSpan.FromMinutes(20));

        var shares = Run(old, pace.Begin(StorePace.YieldTime, CancellationToken.None));

        Assert.Equal(1, shares[0], tolerance: 0.01);
        Assert.Equal(0.5, shares[1], tolerance: 0.01);
    }

    [Theory]
    [InlineData(5, 1)]
    [InlineData(20, 0.75)]
    [InlineData(600, 0.5)]
    public void A_job_stops_pausing_long_before_its_timeout(int timeoutSeconds, double share)
    {
        var job = CreatePace().Begin(StorePace.GetYieldTime(TimeSpan.FromSeconds(timeoutSeconds)), CancellationToken.None);
        Assert.Equal(share, Run(job)[0], tolerance: 0.01);
    }

    [Fact]
    public void A_stalled_read_delays_the_jobs_for_at_most_a_second()
    {
        var pace = CreatePace();
        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(TimeSpan.FromSeconds(1), pace.Pay(new(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(1))));
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(0.5, Run(pace.Begin(StorePace.YieldTime, CancellationToken.None))[0], tolerance: 0.01);
    }

    [Fact]
    public async Task A_scan_pays_for_each_slice_and_can_be_canceled_in_its_pause()
    {
        using var cancellation = new CancellationTokenSource();
        var paid = new TaskCompletionSource<WorkSlice>(TaskCreationOptions.RunContinuationsAsynchronously);
        var job = new StoreJob(
            slice => TimeSpan.FromHours(paid.TrySetResult(slice) ? 1 : 0), () => (_time.GetUtcNow() - _time.Start) / SliceMs,
            StorePace.YieldTime, _time, cancellation.Token);
        var scan = job.RunAsync<int>(() =>
        {
            for (; ; job.Yield())
                _time.Advance(TimeSpan.FromMilliseconds(1));
        });

        Assert.Equal(new(Cpu: TimeSpan.FromMilliseconds(1), Elapsed: TimeSpan.FromMilliseconds(SliceMs)), await paid.Task);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => scan);
        Assert.Equal(SliceMs, (_time.GetUtcNow() - _time.Start).TotalMilliseconds);
    }

    private StorePace CreatePace(bool hasQueue = true, int processors = 2) =>
        new(() => hasQueue, TestLimits.Create(cores: processors).StoreWork, _time);

    private double[] Run(params StoreJob[] jobs) => Run(static () => { }, jobs);

    /// <summary>Returns the share of the time in which each job has worked.</summary>
    private double[] Run(Action eachMillisecond, params StoreJob[] jobs)
    {
        var (pauses, workedMs) = (Array.ConvertAll(jobs, _ => Task.CompletedTask), new int[jobs.Length]);
        for (var ms = 0; ms < RunMs; ms++)
        {
            var working = Enumerable.Range(0, jobs.Length).Where(job => pauses[job].IsCompleted).ToList();
            _time.Advance(TimeSpan.FromMilliseconds(1));
            eachMillisecond();
            foreach (var job in working.Where(job => ++workedMs[job] % SliceMs == 0))
                pauses[job] = jobs[job].YieldAfterSendingAsync(SliceBytes);
        }

        return Array.ConvertAll(workedMs, ms => (double)ms / RunMs);
    }
}
