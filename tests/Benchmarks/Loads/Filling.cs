// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Raft.Benchmarks.Http2;
using Raft.Benchmarks.Servers;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Loads;

/// <summary>Writes all keys once, so that every read returns a value.</summary>
internal sealed class Filling
{
    private const int KeysPerRequest = 100;
    private const int RequestsAtOnce = 16;
    private const int AttemptsMax = 20;
    private const int Unavailable = 14;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly Connections _connections;
    private readonly int _requests;
    private readonly long _started = Stopwatch.GetTimestamp();
    private int _sent;
    private int _done;
    private long _lastDone;
    private long _stall;

    private Filling(Connections connections, int keys) =>
        (_connections, _requests, _lastDone) = (connections, keys / KeysPerRequest, _started);

    /// <returns>The duration, and the longest time without an acknowledged write.</returns>
    public static async Task<(TimeSpan Time, TimeSpan Stall)> FillAsync(MeasuredCluster cluster, int keys, CancellationToken stop)
    {
        using var connections = await Connections.OpenAsync(cluster, Target.Leader, stop);
        var filling = new Filling(connections, keys);
        var writers = Enumerable.Range(0, Math.Min(RequestsAtOnce, filling._requests)).Select(_ => new Writer(filling)).ToList();
        for (var number = 0; number < writers.Count; number++)
        {
            connections.Add(number, writers[number]);
        }

        writers.ForEach(static writer => writer.Choose());
        await connections.RunAsync(writers, () => filling._done == filling._requests, stop);
        return (Stopwatch.GetElapsedTime(filling._started, filling._lastDone), Stopwatch.GetElapsedTime(0, filling._stall));
    }

    private void OnDone()
    {
        var now = Stopwatch.GetTimestamp();
        (_lastDone, _stall) = (now, Math.Max(_stall, now - _lastDone));
        _done++;
    }

    private sealed class Writer(Filling filling) : LoadCall
    {
        private byte[] _request = [];
        private int _attempts;

        public override byte[] Path => Paths.Txn;

        public override byte[] Request => _request;

        /// <summary>Prepares the next request.</summary>
        /// <returns>False if all keys have been written.</returns>
        public bool Choose()
        {
            if (filling._sent == filling._requests)
            {
                return false;
            }

            var transaction = new TxnRequest();
            var first = filling._sent++ * KeysPerRequest;
            for (var key = first; key < first + KeysPerRequest; key++)
            {
                var (name, value) = (ByteString.CopyFromUtf8(KeySpace.Name(key)), ByteString.CopyFrom(KeySpace.NewValue(key)));
                transaction.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = name, Value = value } });
            }

            (_request, _attempts) = (Frame(transaction), 0);
            return true;
        }

        protected override void OnMessage(int bytes)
        {
        }

        protected override void OnEnd(bool succeeded)
        {
            if (succeeded)
            {
                filling.OnDone();
                if (Choose())
                {
                    filling._connections.Start(this);
                }
            }
            else if (GrpcStatus is Unavailable or < 0 && ++_attempts < AttemptsMax)
            {
                // On a slow machine, the leader may change. Retrying is safe, because the write is idempotent.
                filling._connections.StartAfter(Pause, this);
            }
            else
            {
                throw new InvalidOperationException($"cannot write the keys: {Failure}");
            }
        }
    }
}
