// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Checks;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Workload;

/// <summary>
/// Watches all keys. Switches to the next member every few seconds, and whenever the current member fails or has no leader. The new watch
/// resumes after the last received revision, and requests progress notifications.
/// </summary>
internal sealed class RecordingWatcher : IDisposable
{
    private const int StreamMsMax = 6000;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly ByteString All = ByteString.CopyFrom(0);

    private readonly FailoverConnections _connections;
    private readonly Random _random;
    private readonly WatchRecord _record;
    private readonly LeaseHistoryChecker _leases;
    private readonly Stopwatch _clock;
    private readonly Action<string> _reportViolation;
    private readonly bool _requestsPrevious;

    public RecordingWatcher(
        int number, int seed, IReadOnlyList<TestbedMember> members, WatchRecord record, LeaseHistoryChecker leases, Stopwatch clock,
        Action<string> reportViolation)
    {
        _connections = new FailoverConnections(members, number, isPinned: false);
        (_random, _record, _leases, _clock, _reportViolation) = (new Random(seed), record, leases, clock, reportViolation);
        _requestsPrevious = number % 2 == 0;
    }

    /// <summary>The number of streams opened so far.</summary>
    public int Streams { get; private set; }

    /// <summary>Watches until the token is canceled.</summary>
    public async Task WatchAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
            ending.CancelAfter(_random.Next(StreamMsMax / 10, StreamMsMax));
            try
            {
                await StreamAsync(ending.Token);
            }
            catch (Exception end) when (end is RpcException or IOException or OperationCanceledException)
            {
                await Task.Delay(Pause, CancellationToken.None);
            }
            _connections.SwitchMember();
        }
    }

    public void Dispose() => _connections.Dispose();

    private async Task StreamAsync(CancellationToken ending)
    {
        using var stream = _connections.Watches.Watch(new Metadata { { "hasleader", "true" } }, cancellationToken: ending);
        Streams++;
        var create = new WatchCreateRequest { Key = All, RangeEnd = All, StartRevision = _record.Next, PrevKv = _requestsPrevious };
        await stream.RequestStream.WriteAsync(new WatchRequest { CreateRequest = create }, ending);
        await foreach (var message in stream.ResponseStream.ReadAllAsync(ending))
        {
            if (message.Created || _random.Next(20) == 0)
                await stream.RequestStream.WriteAsync(new WatchRequest { ProgressRequest = new() }, ending);
            var violation = message switch
            {
                { CompactRevision: > 0 } => _record.SkipTo(message.CompactRevision),
                { Created: false, Canceled: false, Events.Count: 0 } => _record.CheckProgress(message.Header.Revision),
                _ => _record.Take(message.Events),
            };
            _leases.OnEvents(message.Events, Microseconds());
            if (violation is not null)
                _reportViolation(violation);
            if (violation is not null || message.Canceled)
                return;
        }
    }

    private long Microseconds() => _clock.Elapsed.Ticks / TimeSpan.TicksPerMicrosecond;
}
