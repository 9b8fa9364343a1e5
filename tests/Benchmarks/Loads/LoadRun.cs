// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Http2;

namespace Raft.Benchmarks.Loads;

/// <summary>Runs a load against a cluster: first a warm-up, then the measurement.</summary>
internal sealed class LoadRun
{
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(10);

    private readonly Load _load;
    private readonly int _keys;
    private readonly Connections _connections;
    private readonly MeasurementWindow _observation;
    private readonly LatencyHistogram _latencies = new();
    private int _active;
    private int _failures;
    private string? _firstFailure;

    public LoadRun(Load load, int keys, Connections connections, MeasurementWindow observation) =>
        (_load, _keys, _connections, _observation) = (load, keys, connections, observation);

    public async Task<Measurement> RunAsync(TimeSpan warmUp, Action waitForEnd, CancellationToken stop)
    {
        var clients = Enumerable.Range(0, _load.Clients).Select(number => new Client(this, number)).ToList();
        for (var number = 0; number < clients.Count; number++)
        {
            _connections.Add(number, clients[number]);
        }

        _active = clients.Count;
        clients.ForEach(static client => client.Choose());
        // Wait for all calls, so that they do not affect the next load.
        var calling = _connections.RunAsync(clients, () => _active == 0, stop);
        var sample = await _observation.RunAsync(warmUp, waitForEnd, stop);
        await calling;
        return new(_latencies, sample, _failures) { FirstFailure = _firstFailure };
    }

    private sealed class Client : LoadCall
    {
        private readonly LoadRun _run;
        private readonly RequestTemplate[] _requests;
        private readonly Random _random;
        private int _current;
        private int _responseBytes;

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
        /// <returns>False if the load has ended.</returns>
        public bool Choose()
        {
            var isCycle = _run._load.IsCycle;
            if (isCycle && _current + 1 < _requests.Length)
            {
                _current++;
            }
            else if (_run._observation.HasEnded)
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
                _run._firstFailure ??= Failure;
            }
            else if (_run._observation.IsMeasuring)
            {
                _run._latencies.Record(Elapsed);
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
