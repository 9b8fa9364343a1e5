// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Benchmarks.Http2;
using Raft.Benchmarks.Servers;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Loads;

/// <summary>
/// Measures watch event delivery. All watchers observe the same key, each on its own stream. A writer changes the key as soon as all
/// watchers have received the previous change. Latency is measured from the time the put is sent.
/// </summary>
internal sealed class WatchFanOut(Load load, Connections connections, MeasurementWindow observation, ServerKind kind)
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("watched");

    private readonly LatencyHistogram _latencies = new();
    private readonly List<Writer> _writers = [];
    private int _pending;
    private bool _hasEnded;

    public async Task<Measurement> RunAsync(TimeSpan warmUp, Action waitForEnd, CancellationToken stop)
    {
        var watchers = Enumerable.Range(0, load.Watchers).Select(_ => new Watcher(this)).ToList();
        for (var number = 0; number < watchers.Count; number++)
        {
            connections.Add(number, watchers[number]);
        }

        // No-op (ceiling) servers do not replicate, so each one needs its own writer.
        for (var member = 0; member < (kind.IsDurable ? 1 : connections.Members); member++)
        {
            _writers.Add(new(this));
            connections.Add(member, _writers[member]);
        }

        _pending = load.Watchers;
        var calling = connections.RunAsync(watchers, () => _hasEnded, stop);
        var sample = await observation.RunAsync(warmUp, waitForEnd, stop);
        await calling;
        return new(_latencies, sample, Failures: 0);
    }

    private void OnEvent()
    {
        if (observation.IsMeasuring)
        {
            _latencies.Record(_writers[0].Elapsed);
        }
    }

    /// <summary>Called when a watcher has received the event, and when a writer has received its response.</summary>
    private void OnCompleted()
    {
        if (--_pending > 0)
        {
            return;
        }

        if (observation.HasEnded)
        {
            _hasEnded = true;
            return;
        }

        _pending = load.Watchers + _writers.Count;
        _writers.ForEach(connections.Start);
    }

    private sealed class Watcher(WatchFanOut run) : LoadCall
    {
        private bool _isCreated;

        public override byte[] Path => Paths.Watch;

        public override byte[] Request { get; } = Frame(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Key } });

        public override bool StaysOpen => true;

        protected override void OnMessage(int bytes)
        {
            if (_isCreated && bytes < KeySpace.ValueBytes)
            {
                throw new InvalidOperationException("the response of a watch contains no event");
            }

            if (_isCreated)
            {
                run.OnEvent();
            }

            _isCreated = true;
            run.OnCompleted();
        }

        protected override void OnEnd(bool succeeded) =>
            throw new InvalidOperationException($"the server has ended a watch: {Failure}");
    }

    private sealed class Writer(WatchFanOut run) : LoadCall
    {
        public override byte[] Path => Paths.Put;

        public override byte[] Request { get; } = Frame(new PutRequest { Key = Key, Value = ByteString.CopyFrom(KeySpace.NewValue(0)) });

        protected override void OnMessage(int bytes)
        {
        }

        protected override void OnEnd(bool succeeded)
        {
            if (!succeeded)
            {
                throw new InvalidOperationException($"a put has failed: {Failure}");
            }

            run.OnCompleted();
        }
    }
}
