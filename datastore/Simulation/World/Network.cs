// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.World;

/// <summary>A message between two members.</summary>
internal sealed class Flight(int number, Message message, long sentAt)
{
    /// <summary>The arrival time of a message that is held until a script releases it.</summary>
    public const long Held = long.MaxValue;

    public int Number => number;

    public Message Message => message;

    public long SentAt => sentAt;

    public required long ArrivesAt { get; set; }

    public bool IsLost { get; set; }
}

/// <summary>The simulated network. It tracks the messages in flight and the links that are cut.</summary>
internal sealed class Network(SeededRandom random)
{
    private const int DelayMs = 80;
    private const int JitterMs = 40;

    /// <summary>
    /// Maximum number of messages in flight; excess messages are dropped. A broken rule can make members send messages without bound.
    /// </summary>
    private const int InFlightMax = 200;

    private readonly List<Flight> _inFlight = [];
    private readonly HashSet<(MemberId From, MemberId To)> _cut = [];
    private int _sent;

    public IReadOnlyList<Flight> InFlight => _inFlight;

    /// <summary>The links that are cut. Each direction is listed separately.</summary>
    public IReadOnlyCollection<(MemberId From, MemberId To)> Cut => _cut;

    /// <summary>A counter that is incremented on every change to the network.</summary>
    public int Version { get; private set; }

    /// <summary>Whether all messages are held. The cluster then also stops its timers and disks, so a script orders all events.</summary>
    public bool IsFrozen { get; private set; }

    public void Freeze()
    {
        IsFrozen = true;
        _inFlight.RemoveAll(flight => flight.IsLost || IsCut(flight.Message));
        _inFlight.ForEach(static flight => flight.ArrivesAt = Flight.Held);
        Heal(static _ => true);
    }

    public void Reset()
    {
        IsFrozen = false;
        _inFlight.Clear();
        Heal(static _ => true);
    }

    public void Send(Message message, long now)
    {
        Version++;
        if (_inFlight.Count < InFlightMax)
            _inFlight.Add(
                new Flight(++_sent, message, now)
                {
                    ArrivesAt = Schedule(now + DelayMs + random.Below(JitterMs)),
                    IsLost = IsCut(message),
                });
    }

    /// <summary>Removes a message that has arrived.</summary>
    /// <returns>False if the message was dropped instead of delivered.</returns>
    public bool Deliver(Flight flight)
    {
        Version++;
        _inFlight.Remove(flight);
        return !flight.IsLost && !IsCut(flight.Message);
    }

    public void CutLinks(IEnumerable<(MemberId From, MemberId To)> links)
    {
        Version++;
        _cut.UnionWith(links);
    }

    public void Heal(Predicate<(MemberId From, MemberId To)> link)
    {
        Version++;
        _cut.RemoveWhere(link);
    }

    /// <summary>
    /// Finds the in-flight message that an action identifies by kind, sender and receiver. The latest match is used unless the action
    /// selects an earlier one. Returns null if nothing matches, which can happen if the timing has changed since the script was written.
    /// </summary>
    public Flight? Find(ScriptAction action)
    {
        if (!Enum.TryParse<MessageKind>(action.Arguments.Count > 0 ? action.Arguments[0] : "", out var kind))
            throw new FormatException($"invalid action '{action}': expected a message kind, such as AppendRequest");
        var (from, to, newer) = (action.Member(1), action.Member(2), action.NumberOr(3, 0));
        return _inFlight
            .Where(flight => flight.Message.Kind == kind && flight.Message.From == from && flight.Message.To == to)
            .Reverse().Skip((int)newer).FirstOrDefault();
    }

    public void Lose(Flight flight)
    {
        Version++;
        flight.IsLost = true;
    }

    public void Reschedule(Flight flight, long arrivesAt)
    {
        Version++;
        flight.ArrivesAt = arrivesAt;
    }

    public void Duplicate(Flight flight, long now)
    {
        Version++;
        if (_inFlight.Count < InFlightMax)
            _inFlight.Add(new Flight(++_sent, flight.Message, now) { ArrivesAt = Schedule(now + (2 * DelayMs)), IsLost = flight.IsLost });
    }

    private long Schedule(long arrival) => IsFrozen ? Flight.Held : arrival;

    private bool IsCut(Message message) => _cut.Contains((message.From, message.To));
}
