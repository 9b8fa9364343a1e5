// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Serving.Watching;
using Raft.Simulation.Checks;
using Raft.Simulation.Members;
using Raft.World;
using Raft.World.Checks;

namespace Raft.Simulation.Clients;

/// <summary>
/// A client that watches a set of keys and consumes events at varying speeds. It switches to another member at random intervals and
/// whenever its current member fails. It must have received all events by the end of recovery.
/// </summary>
internal sealed class SimulatedWatcher
{
    private const int CheckIntervalMsMax = 400;
    private const int RepeatedRevisionsMax = 50;

    // Maximum delay between reads during recovery, so that even a slow watcher catches up in time.
    private const int RecoveryReadMsMax = 20;

    private readonly ClusterUnderTest _cluster;
    private readonly int _number;
    private readonly SeededRandom _random;
    private readonly WatchChecker _watch;
    private readonly int _readMs;
    private SimulatedMember? _member;
    private WatchChannel? _channel;
    private int _incarnation;
    private bool _isReading;
    private bool _hasProgressAfterRecovery;

    public SimulatedWatcher(ClusterUnderTest cluster, int number, SeededRandom random)
    {
        (_cluster, _number, _random) = (cluster, number, random);
        _watch = new WatchChecker($"watcher {number}", cluster.Reference, Draw());
        _readMs = random.Pick([1, 20, 500]);
    }

    /// <summary>Whether the watcher is connected, has made progress during recovery, and has received all events.</summary>
    public bool IsDone => _hasProgressAfterRecovery && IsConnected && _watch.HasAll;

    public long DeliveredEvents => _watch.DeliveredEvents;

    private bool IsConnected => _channel is not null && _member is { IsUp: true } && _member.Incarnation == _incarnation;

    public void Begin() => _cluster.Scheduler.Schedule(_random.Between(0, 500), CheckConnection);

    private void CheckConnection()
    {
        var mustLeave = _cluster.IsHealing && _member is not null
            && !_cluster.Membership.LatestConfiguration.Voters.Contains(_member.Id);
        if (!IsConnected || mustLeave || (!_cluster.IsHealing && _random.Below(30) == 0))
            Connect();
        else if (_random.Below(3) == 0)
            Send(static channel => channel.RequestProgress());
        else if (_random.Below(10) == 0)
            Send(static channel => channel.SendProgress());
        _cluster.Scheduler.Schedule(_random.Between(1, CheckIntervalMsMax), CheckConnection);
    }

    private void Connect()
    {
        _channel?.Dispose();
        (_channel, _isReading) = (null, false);
        _member = _random.Pick(ClientConnection.Known(_cluster));
        if (_member.Node is not { } node)
            return;
        (_incarnation, _watch.Member) = (_member.Incarnation, _member.Id);
        if (_watch.Next > 1 && _random.Below(8) == 0)
        {
            // Rewind, so that some events are delivered again.
            _watch.GoTo(_random.Between((int)Math.Max(1, _watch.Next - RepeatedRevisionsMax), (int)_watch.Next));
        }

        WatchChannel channel = null!;
        channel = node.Watches.OpenChannel(() => ReadSoon(channel));
        _channel = channel;
        var request = _watch.ToRequest();
        _cluster.Trace.Note(_member.Id, $"watcher {_number} watches from revision {request.StartRevision}");
        Send(opened => opened.Create(request));

        // Like Kubernetes, ask for progress while the watcher may still be catching up.
        if (_random.Below(2) == 0)
            Send(static opened => opened.RequestProgress());
    }

    /// <summary>Sends a request to the member, which may be suspended.</summary>
    private void Send(Action<WatchChannel> send)
    {
        var channel = _channel!;
        _member!.After(1, () =>
        {
            if (_channel == channel)
                send(channel);
        });
    }

    private void ReadSoon(WatchChannel channel)
    {
        if (_channel != channel || _isReading || !IsConnected)
            return;
        _isReading = true;
        _member!.After(_random.Between(1, _cluster.IsHealing ? Math.Min(_readMs, RecoveryReadMsMax) : _readMs), () =>
        {
            if (_channel != channel)
                return;
            _isReading = false;
            Read(channel);
        });
    }

    /// <summary>Dequeues pending messages from the watch channel, as the server does.</summary>
    private void Read(WatchChannel channel)
    {
        for (var count = _random.Between(1, 4); count > 0; count--)
        {
            if (!channel.TryTake(out var message))
                return;
            Handle(message);
            if (_channel != channel)
                return;
        }

        ReadSoon(channel);
    }

    private void Handle(WatchMessage message)
    {
        _cluster.Trace.Note(
            _member!.Id,
            $"watcher {_number}: {message.Events.Count} events up to revision {message.Revision}{(message.IsCreated ? ", created" : "")}");
        if (message.IsCanceled)
        {
            SafetyChecker.Verify(
                message.CompactRevision > 0, SafetyRule.Watch, $"watcher {_number} is cancelled: {message.CancelReason}", _member.Id);
            _watch.OnCompacted(message);
            Connect();
        }
        else if (message.IsCreated)
        {
            _watch.OnCreated(message);
        }
        else if (message.WatchId == WatchMessage.NoWatch)
        {
            _watch.OnProgress(message.Revision);
            _hasProgressAfterRecovery |= _cluster.IsHealing;
        }
        else
        {
            _watch.OnEvents(message);
        }
    }

    private WatchCreateRequest Draw()
    {
        var request = new WatchCreateRequest { PrevKv = _random.Below(2) == 0, ProgressNotify = _random.Below(2) == 0 };
        (request.Key, request.RangeEnd) = _random.Below(5) switch
        {
            0 => (ByteString.CopyFromUtf8("k1"), ByteString.Empty),
            1 => (ByteString.CopyFromUtf8("k"), ByteString.CopyFromUtf8("l")),
            2 => (ByteString.CopyFromUtf8("w0"), ByteString.CopyFromUtf8("w3")),
            3 => (ByteString.CopyFromUtf8("l"), ByteString.CopyFrom(0)),
            _ => (ByteString.CopyFrom(0), ByteString.CopyFrom(0)),
        };
        if (_random.Below(5) == 0)
            request.Filters.Add(_random.Pick([WatchCreateRequest.Types.FilterType.Noput, WatchCreateRequest.Types.FilterType.Nodelete]));
        return request;
    }
}
