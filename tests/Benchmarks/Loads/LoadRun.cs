// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Benchmarks.Http2;

namespace Raft.Benchmarks.Loads;

/// <summary>Runs a workload against a cluster: first a warm-up, then the measurement.</summary>
internal sealed class LoadRun
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(10);

    private readonly Load _load;
    private readonly int _keys;
    private readonly Connections _connections;
    private readonly MeasurementWindow _observation;
    private readonly LatencyHistogram _latencies = new();
    private long _remaining = long.MaxValue;
    private long _lastSuccess = Stopwatch.GetTimestamp();
    private long _lastFailure;
    private long _longestPause;
    private int _active;
    private int _failures;
    private string? _firstFailure;

    public LoadRun(Load load, int keys, Connections connections, MeasurementWindow observation) =>
        (_load, _keys, _connections, _observation) = (load, keys, connections, observation);

    /// <summary>Runs the workload without a warm-up until the clients have sent the given number of requests.</summary>
    public Task<Measurement> RunAsync(int requests, CancellationToken stop)
    {
        _remaining = requests;
        return RunAsync(TimeSpan.Zero, static calling => Task.WaitAny(calling), stop);
    }

    public Task<Measurement> RunAsync(TimeSpan warmUp, Action waitForEnd, CancellationToken stop) =>
        RunAsync(warmUp, _ => waitForEnd(), stop);

    private async Task<Measurement> RunAsync(TimeSpan warmUp, Action<Task> waitForEnd, CancellationToken stop)
    {
        var clients = Enumerable.Range(0, _load.Clients).Select(number => new Client(this, number)).ToList();
        for (var number = 0; number < clients.Count; number++)
        {
            _connections.Add(number, clients[number]);
        }

        _active = clients.Count;
        clients.ForEach(static client => client.Choose());
        // Wait for all calls, so that they do not affect the next workload.
        var calling = _connections.RunAsync(clients, () => _active == 0, stop);
        var sample = await _observation.RunAsync(warmUp, () => waitForEnd(calling), stop);
        await calling;

        // Include the time since the last success, because requests may have failed until the end.
        var pause = Stopwatch.GetElapsedTime(0, Math.Max(_longestPause, _lastFailure - _lastSuccess));
        return new(_latencies, sample, _failures) { FirstFailure = _firstFailure, LongestPauseMs = pause.TotalMilliseconds };
    }

    private void RecordSuccess(long latency)
    {
        if (_observation.IsMeasuring)
            _latencies.Record(latency);

        // A pause also counts if it lasts beyond the end of the measurement.
        var now = Stopwatch.GetTimestamp();
        if (_observation.IsMeasuring || _observation.HasEnded)
            _longestPause = Math.Max(_longestPause, now - _lastSuccess);
        _lastSuccess = now;
    }

    private sealed class Client : LoadCall
    {
        private readonly LoadRun _run;
        private readonly RequestTemplate[] _requests;
        private readonly Random _random;
        private int _current;
        private int _responseBytes;
        private long _earlierTicks;

        public Client(LoadRun run, int number)
        {
            _run = run;
            _requests = run._load.NewRequests(number);
#pragma warning disable CA5394 // Key selection does not need to be cryptographically secure.
            _random = new Random(number);
#pragma warning restore CA5394
            _current = _requests.Length - 1;
        }

        public override byte[] Path => _requests[_current].Path;

        public override byte[] Request => _requests[_current].Bytes;

        /// <summary>Selects the next request.</summary>
        /// <returns>False if the workload has ended.</returns>
        public bool Choose()
        {
            var isCycle = _run._load.IsCycle;
            if (isCycle && _current + 1 < _requests.Length)
            {
                _current++;
            }
            else if (_run._observation.HasEnded || _run._remaining-- <= 0)
            {
                return false;
            }
            else
            {
#pragma warning disable CA5394 // Key selection does not need to be cryptographically secure.
                var one = _random.Next(_requests.Length);
                var key = _random.Next(_run._keys - _run._load.KeysBehind);
#pragma warning restore CA5394
                _current = isCycle ? 0 : one;
                foreach (var request in _requests.AsSpan(_current, isCycle ? _requests.Length : 1))
                {
                    request.Choose(key);
                }
            }

            _responseBytes = 0;
            return true;
        }

        protected override void OnMessage(int bytes) => _responseBytes += bytes;

        protected override void OnEnd(bool succeeded)
        {
            var isValid = succeeded && _responseBytes >= _requests[_current].ResponseBytesMin;
            if (!isValid)
            {
                _run._failures++;
                _run._lastFailure = Stopwatch.GetTimestamp();
                _run._firstFailure ??= Failure;
            }
            else if (_run._load.CountsCycles && _current + 1 < _requests.Length)
            {
                _earlierTicks += Elapsed;
            }
            else
            {
                _run.RecordSuccess(_earlierTicks + Elapsed);
                _earlierTicks = 0;
            }

            if (!Choose())
            {
                _run._active--;
            }
            else if (isValid)
            {
                _run._connections.Start(this);
            }
            else
            {
                _run._connections.StartAfter(PauseAfterFailure, this);
            }
        }
    }
}
