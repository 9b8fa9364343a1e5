// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.InMemory;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Simulation.Disks;
using Raft.World;

namespace Raft.Simulation.Network;

/// <summary>A network whose links lose, duplicate, delay and reorder messages. A link can be cut in one or both directions.</summary>
internal sealed class SimulatedNetwork(
    Scheduler scheduler, Trace trace, IReadOnlyCollection<INetworkHost> hosts, SeededRandom random, RunSettings settings)
{
    private const int LargeSnapshotMs = 5_000;
    private const int AbandonMsMax = 500;
    private const int LateCallMsMax = 1_500;

    private readonly HashSet<(MemberId From, MemberId To)> _interrupted = [];
    private readonly Dictionary<(MemberId From, MemberId To), (long At, long Order)> _lastArrival = [];
    private readonly Dictionary<(MemberId From, MemberId To), long> _cloggedUntil = [];
    private readonly Dictionary<MemberId, long> _isolatedUntil = [];
    private readonly List<PendingCall> _calls = [];
    private bool _isHealed;
    private long _order;

    /// <summary>Selects packets that are always lost, without an error for the sender.</summary>
    public List<Predicate<Packet>> Filters { get; } = [];

    public long Lost { get; private set; }

    /// <summary>The number of messages that were delivered out of order.</summary>
    public long Reordered { get; private set; }

    /// <summary>The number of duplicated messages.</summary>
    public long Repeated { get; private set; }

    /// <summary>The number of snapshot transfers that have started.</summary>
    public int Snapshots { get; private set; }

    public void Send(Message message)
    {
        var copies = !_isHealed && random.Chance(settings.DuplicationChance) ? 2 : 1;
        Repeated += copies - 1;
        for (; copies > 0; copies--)
            Transmit(new Packet(message), extraMs: 0, () => FindRunning(message.To)?.Receive(message), () => { });
    }

    /// <summary>
    /// Transfers a snapshot on its own stream. A large snapshot can be stale by the time it arrives. The sender may also abandon the
    /// transfer and send another snapshot while the receiver is still reading the first one.
    /// </summary>
    public void SendSnapshot(Message message, InMemoryOrderedStore content, Action<bool> completed)
    {
        Snapshots++;
        var sender = FindRunning(message.From)!;
        if (settings.TransferMilliseconds == 0)
            DeliverSnapshot(sender, message, content, completed);
        else
            sender.After(settings.TransferMilliseconds, () => DeliverSnapshot(sender, message, content, completed));
    }

    private void DeliverSnapshot(INetworkHost sender, Message message, InMemoryOrderedStore content, Action<bool> completed)
    {
        var incarnation = sender.Incarnation;
        var isReported = false;
        void Report(bool delivered)
        {
            if (sender.Incarnation == incarnation && !isReported)
                completed(delivered);
            isReported = true;
        }

        var isAbandoned = !_isHealed && random.Chance(settings.AbandonedSnapshotChance);
        if (isAbandoned)
            scheduler.Schedule(random.Between(1, AbandonMsMax), () => Report(delivered: false));

        Transmit(
            new Packet(message),
            extraMs: isAbandoned || (!_isHealed && settings.TransferMilliseconds == 0 && random.Below(4) == 0)
                ? random.Between(0, LargeSnapshotMs)
                : 2 * Delay,
            () =>
            {
                var receiver = FindRunning(message.To);
                receiver?.Node!.ReceiveSnapshot(message, new SimulatedStore.Snapshot(content));
                Report(receiver is not null);
            },
            () => Report(delivered: false));
    }

    /// <summary>
    /// Sends a request to a member. If the link is cut, the caller gets a definite error. All other failures are ambiguous.
    /// </summary>
    public Task<T> CallAsync<T>(MemberId from, MemberId to, Func<Node.Node, Task<T>> handle, int bytes = 0, bool isRead = false)
    {
        var response = new TaskCompletionSource<T>();
        PendingCall call = null!;
        call = new PendingCall(to, FindRunning(to)?.Incarnation ?? 0, Fail);
        _calls.Add(call);
        scheduler.Schedule(settings.CallTimeoutMilliseconds, () => Fail(false));
        if (FindRunning(to) is null || IsInterrupted(from, to))
        {
            scheduler.Schedule(random.Between(1, 100), () => Fail(true));
            return response.Task;
        }

        Transmit(new Packet(from, to, "Call", null) { PayloadBytes = bytes, IsRead = isRead }, extraMs: 0, Arrive, () => { });
        return response.Task;

        void Arrive()
        {
            if (FindRunning(to) is not { } member)
                return;
            var incarnation = member.Incarnation;
            scheduler.OnCompleted(handle(member.Node!), handled =>
            {
                if (member.Incarnation == incarnation)
                    Transmit(new Packet(to, from, "Response", null), extraMs: 0, () => Finish(handled), () => { });
            });
        }

        void Finish(Task<T> handled)
        {
            if (!_calls.Remove(call))
                return;
            if (handled.IsCompletedSuccessfully)
                response.SetResult(handled.Result);
            else
                response.SetException(ToCallerError(handled.Exception!.InnerException!));
        }

        void Fail(bool isDefinite)
        {
            if (_calls.Remove(call))
                response.SetException(new ForwardingException(isDefinite, "the connection was lost"));
        }
    }

    /// <summary>Waits before a call that can be large, and that other messages then overtake.</summary>
    public Task DelayAsync()
    {
        var delay = new TaskCompletionSource();
        scheduler.Schedule(_isHealed ? 0 : random.Between(0, LateCallMsMax), delay.SetResult);
        return delay.Task;
    }

    /// <summary>
    /// Called when a member stops. Its callers lose their connections. Half of the time, the peers are also notified that its host refuses
    /// connections, as if only the process had died.
    /// </summary>
    public void OnStopped(MemberId member, int incarnation)
    {
        if (random.Below(2) == 0)
        {
            foreach (var other in hosts.Where(other => other.Id != member).ToList())
                other.After(random.Between(1, 300), () => RefuseConnection(other, member));
        }

        foreach (var call in _calls.Where(call => call.To == member && call.Incarnation == incarnation).ToList())
            scheduler.Schedule(random.Between(1, 100), () => call.Fail(false));
    }

    private void RefuseConnection(INetworkHost caller, MemberId member)
    {
        if (FindRunning(member) is null && !IsInterrupted(caller.Id, member))
            caller.Node?.ConnectionRefused(member);
    }

    /// <summary>
    /// Chooses a random network partition: none, one isolated member (in one or both directions), or two halves. Half of the time, the
    /// isolated member is a leader. Clients can still reach an isolated member.
    /// </summary>
    public void ChangePartition(IReadOnlyList<MemberId> members, IReadOnlyList<MemberId> leaders)
    {
        _interrupted.Clear();
        if (random.Chance(settings.ClogChance))
            Clog(random.Pick(members), random.Pick(members), random.Between(200, 5_000));
        var partition = random.Below(5);
        var isolated = leaders.Count > 0 && random.Below(2) == 0 ? random.Pick(leaders) : random.Pick(members);
        foreach (var from in members)
        {
            foreach (var to in members)
            {
                var isInterrupted = partition switch
                {
                    1 => from == isolated || to == isolated,
                    2 => from == isolated,
                    3 => to == isolated,
                    4 => (from.Value % 2) != (to.Value % 2),
                    _ => false,
                };
                if (isInterrupted && from != to)
                    _interrupted.Add((from, to));
            }
        }

        trace.Fault(null, Describe(partition, isolated));
    }

    /// <summary>Isolates a member for some time, in addition to the current partition. Isolated members reach each other.</summary>
    public void Isolate(MemberId member, int milliseconds)
    {
        _isolatedUntil[member] = scheduler.Now + milliseconds;
        trace.Fault(null, $"network: member {member} is isolated for {milliseconds} ms");
    }

    /// <summary>Holds back all messages on a link for some time, without dropping them.</summary>
    public void Clog(MemberId from, MemberId to, int milliseconds)
    {
        _cloggedUntil[(from, to)] = scheduler.Now + milliseconds;
        trace.Fault(null, $"network: messages from member {from} to member {to} are delayed for {milliseconds} ms");
    }

    public void Heal()
    {
        _cloggedUntil.Clear();
        _isHealed = true;
        _interrupted.Clear();
        _isolatedUntil.Clear();
    }

    private static FormattableString Describe(int partition, MemberId isolated) => partition switch
    {
        1 => $"network: member {isolated} is isolated",
        2 => $"network: messages from member {isolated} are lost",
        3 => $"network: messages to member {isolated} are lost",
        4 => $"network: partition between members with odd and with even IDs",
        _ => $"network: no partition",
    };

    private INetworkHost? FindRunning(MemberId id) => hosts.FirstOrDefault(host => host.Id == id && host.Node is not null);

    private bool IsInterrupted(MemberId from, MemberId to) =>
        _interrupted.Contains((from, to)) || IsIsolated(from) != IsIsolated(to);

    private bool IsIsolated(MemberId member) => scheduler.Now < _isolatedUntil.GetValueOrDefault(member);

    private int Delay => _isHealed ? 2 : settings.DelayMilliseconds;

    private void Transmit(Packet packet, int extraMs, Action onDelivered, Action onLost)
    {
        var (from, to) = (packet.From, packet.To);
        var number = trace.Sent(packet);
        if (IsInterrupted(from, to) || Filters.Exists(loses => loses(packet)) || (!_isHealed && random.Chance(settings.LossChance)))
        {
            Lost++;
            trace.Lost(number, packet);
            scheduler.Schedule(1, onLost);
            return;
        }

        var link = (from, to);
        var order = _order++;
        var at = Math.Max(scheduler.Now, _cloggedUntil.GetValueOrDefault(link)) + random.Between(1, Delay) + extraMs;
        var last = _lastArrival.GetValueOrDefault(link);
        if (!settings.Reorders || _isHealed)
            at = Math.Max(at, last.At);
        else if (at < last.At)
            Reordered++;
        if (at >= last.At)
            _lastArrival[link] = (at, order);
        scheduler.Schedule(at - scheduler.Now, () =>
        {
            trace.Delivered(number, packet);
            onDelivered();
        });
    }

    /// <summary>Converts an exception on the remote member into the error that the caller receives.</summary>
    private static Exception ToCallerError(Exception error) => error switch
    {
        RequestRejectedException refused when refused.Error == NodeError.NotLeader =>
            new ForwardingException(refused.IsDefiniteError, refused.Message),
        _ => error,
    };

    private sealed record PendingCall(MemberId To, int Incarnation, Action<bool> Fail);
}
