// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Time.Testing;
using Raft.Server.Limits;

namespace Raft.Limits.Tests;

/// <summary>Keeps a limiter overloaded with random calls that grow, shrink, cancel and time out, and checks it after each step.</summary>
public sealed class FairLimiterModelTests
{
    private const int Capacity = 1_000, Callers = 4, WaitersMax = 12, Steps = 3_000;

    /// <summary>A call ends at the latest this many steps after its turn.</summary>
    private const int HoldStepsMax = 6;

    /// <summary>If small calls could always pass, the largest ones would wait for the whole run.</summary>
    private const int WaitStepsMax = Steps / 3;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task No_capacity_leaks_no_waiter_starves_and_no_caller_exceeds_its_share(bool hasShares)
    {
        // Without the test's synchronization context, the fake timers run their continuations at once.
        for (var seed = 0; seed < 20; seed++)
            await Task.Run(new Run(seed, hasShares).RunAsync);
    }

    private sealed class ModelCall(int caller, Permit permit)
    {
        public int Caller => caller;

        public Permit Permit => permit;

        /// <summary>The amount that the model believes the permit to hold.</summary>
        public long Held { get; set; }

        public int EndsAt { get; set; }

        public (Task<bool> Task, long Amount, int Since, DateTimeOffset Deadline, CancellationTokenSource Cancellation)? Wait { get; set; }
    }

    private sealed class Run(int seed, bool hasShares)
    {
        private readonly Random _random = new(seed);
        private readonly FakeTimeProvider _time = new();
        private readonly FairLimiter _limiter = TestLimits.CreateLimiter(Capacity, hasShares ? Sharing.ThreeQuarters : Sharing.UserTurns);
        private readonly List<ModelCall> _calls = [];
        private int _step, _turns, _departures;

        private IEnumerable<ModelCall> Waiting => _calls.Where(static call => call.Wait is not null);

        public async Task RunAsync()
        {
            for (; _step < Steps || _calls.Count > 0; _step++)
            {
                if (_step < Steps && Waiting.Count() < WaitersMax)
                    await StartAsync();
                await DisturbAsync();
                foreach (var call in _calls.FindAll(call => call.Wait is null && call.EndsAt <= _step))
                {
                    call.Permit.Dispose();
                    _calls.Remove(call);
                    await SettleAsync();
                }

                Check(Waiting.All(call => _step - call.Wait!.Value.Since < WaitStepsMax), "a waiter starves");
            }

            Check(_turns > 100 && _departures > 10, "the run has not exercised the queue");
            Check(_limiter.Limit.Used == 0 && !_limiter.HasWaiters, "something remains");
            for (var caller = 0; caller < Callers; caller++)
                Check(_limiter.TryAcquire(TestLimits.CallerOf($"{caller}"), Capacity / Callers) is not null, "capacity has leaked");
        }

        private Task StartAsync()
        {
            var caller = _random.Next(Callers);
            _calls.Add(new(caller, _limiter.CreatePermit(TestLimits.CallerOf($"{caller}"))));
            var amount = _random.Next(20) == 0 ? _random.Next(600, 2 * Capacity) : _random.Next(100, 400);
            return GrowAsync(_calls[^1], amount, hasDeadline: _random.Next(4) == 0);
        }

        private async Task DisturbAsync()
        {
            switch (_random.Next(10), _calls.Count > 0 ? _calls[_random.Next(_calls.Count)] : null)
            {
                case (0, { Wait: { } wait }) when _random.Next(4) == 0:
                    await wait.Cancellation.CancelAsync();
                    break;
                case (1, _):
                    _time.Advance(Permit.StallCheckInterval);
                    break;
                case (2, { Wait: null, Held: > 0 } call):
                    // Two permits that wait for each other's amounts need a deadline.
                    await GrowAsync(call, _random.Next(1, 300), hasDeadline: true);
                    break;
                case (3, { Wait: null, Held: > 0 } call) when _random.Next(1, 300) is var amount && call.Permit.TryGrow(amount):
                    Grant(call, amount);
                    CheckBounds(call);
                    break;
                case (4, { Wait: null, Held: > 1 } call):
                    call.Permit.Release(call.Held - (call.Held /= 2));
                    break;
            }

            await SettleAsync();
        }

        private Task GrowAsync(ModelCall call, long amount, bool hasDeadline)
        {
            var timeout = hasDeadline ? _random.Next(1, 4) * Permit.StallCheckInterval : TimeSpan.FromDays(1);
            var cancellation = new CancellationTokenSource();
            var growing = call.Permit.GrowAsync(amount, timeout, _time, cancellation.Token).AsTask();
            call.Wait = (growing, amount, _step, _time.GetUtcNow() + timeout, cancellation);
            return SettleAsync();
        }

        /// <summary>Awaits the waits that must have ended, and compares the limiter with the model.</summary>
        private async Task SettleAsync()
        {
            List<ModelCall> granted = [];
            while (Waiting.FirstOrDefault(HasEnded) is { Wait: { } wait } call)
            {
                await ((Task)wait.Task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                wait.Cancellation.Dispose();
                (call.Wait, call.EndsAt) = (null, _step);
                if (wait.Task is { IsCanceled: false } && await wait.Task)
                {
                    Grant(call, wait.Amount);
                    granted.Add(call);
                }
                else
                {
                    _departures++;
                }
            }

            granted.ForEach(CheckBounds);
            Check(_calls.TrueForAll(static call => call.Permit.Amount == call.Held), "a permit holds something else than it was given");
            Check(_limiter.Limit.Used == _calls.Sum(static call => call.Held), "the use differs from the sum of the permits");
            Check(_limiter.Limit.Used > 0 || !Waiting.Any(), "a call waits although nothing is in use");
        }

        private bool HasEnded(ModelCall call) => call.Permit.Amount > call.Held || call.Wait!.Value.Cancellation.IsCancellationRequested
            || call.Wait.Value.Deadline <= _time.GetUtcNow();

        private void Grant(ModelCall call, long amount) =>
            (call.Held, call.EndsAt, _turns) = (call.Held + amount, _step + _random.Next(1, HoldStepsMax), _turns + 1);

        private void CheckBounds(ModelCall grown)
        {
            var (all, own) = (_calls.Sum(static call => call.Held), _calls.Sum(call => call.Caller == grown.Caller ? call.Held : 0));
            Check(all <= Capacity || all == grown.Held, "the capacity is exceeded");
            Check(!hasShares || own <= Capacity * 3 / 4 || own == grown.Held, "a caller exceeds its share");
        }

        private void Check(bool holds, string violation)
        {
            if (!holds)
                Assert.Fail($"Seed {seed}, step {_step}: {violation}.");
        }
    }
}
