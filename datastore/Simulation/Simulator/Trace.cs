// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;
using Raft.Consensus;
using Raft.Simulation.Timeline;
using Raft.World.Checks;

namespace Raft.Simulation;

/// <summary>
/// Records the events of a run. Events are always hashed, so that two runs can be compared, but are formatted only for the printed trace
/// and the timeline.
/// </summary>
/// <remarks>
/// The hash covers the kind, the time and the numeric arguments of each event, but not its wording. It stays the same if a message is
/// reworded, and changes if a member sends an additional request.
/// </remarks>
internal sealed class Trace(Func<long> now, bool keepsText, TimelineRecorder? timeline)
{
    private readonly StringBuilder? _text = keepsText ? new StringBuilder() : null;
    private readonly Dictionary<MemberId, (Role, Term, LogIndex, LogIndex, LogIndex, LogIndex)> _states = [];
    private ulong _hash = Fnv.Offset;
    private long _messages;

    private enum EventKind
    {
        Settings,
        Note,
        Fault,
        Start,
        Stop,
        State,
        Delivered,
        Lost,
    }

    public string Text => _text?.ToString() ?? "";

    /// <summary>Hash of all events so far. It does not depend on the machine.</summary>
    public ulong Hash => _hash;

    /// <summary>The number of the latest step of any member.</summary>
    public long Step { get; private set; }

    private bool NeedsText => _text is not null || timeline is not null;

    /// <summary>Records the settings of the run, as the first event.</summary>
    public void Start(FormattableString text) => Write(EventKind.Settings, text);

    /// <summary>Records an event that is not a fault, such as a client's request.</summary>
    public void Note(MemberId? member, FormattableString message)
    {
        var text = Write(EventKind.Note, message);
        timeline?.Note(now(), member, text);
    }

    /// <summary>Records the start or end of a fault.</summary>
    public void Fault(MemberId? member, FormattableString message)
    {
        var text = Write(EventKind.Fault, message);
        timeline?.Fault(now(), member, text);
    }

    public void AddMember(MemberId member) => timeline?.Lane(now(), member);

    public void MemberStarted(MemberId member, FormattableString message)
    {
        var text = Write(EventKind.Start, message);
        timeline?.Up(now(), member);
        timeline?.Note(now(), member, text);
    }

    public void MemberStopped(MemberId member, FormattableString message)
    {
        var text = Write(EventKind.Stop, message);
        timeline?.Down(now(), member, text);
    }

    public void Tick(MemberId member) => timeline?.Tick(now(), member);

    /// <param name="step">The step that has begun the write.</param>
    public void Written(MemberId member, long step) => timeline?.Written(now(), member, step);

    /// <summary>A step is a run of a member's event loop. The timeline takes the causes of events from its inputs.</summary>
    public void BeginStep(MemberId member) => timeline?.BeginStep(now(), member, ++Step);

    public void EndStep() => timeline?.EndStep(now());

    /// <summary>Records the state of a member, if it has changed.</summary>
    public void MemberState(ConsensusStatus status)
    {
        var state = (status.Role, status.Term, status.Base.Index, status.Last.Index, status.Commit, status.Applied);
        if (_states.TryGetValue(status.Id, out var before) && before == state)
            return;
        _states[status.Id] = state;
        AddToHash(
            EventKind.State, status.Id.Value, (ulong)status.Role, status.Term.Value, status.Base.Index.Value, status.Last.Index.Value,
            status.Commit.Value, status.Applied.Value);
        timeline?.State(
            now(), status.Id, status.Role, status.Term.Value, status.Base.Index.Value, status.Last.Index.Value, status.Commit.Value,
            status.Applied.Value);
    }

    /// <summary>Records that a message was sent.</summary>
    /// <returns>The number of the message.</returns>
    public long Sent(Packet packet)
    {
        timeline?.Sent(now(), ++_messages, packet.From, packet.To, packet.Kind, packet.Detail);
        return _messages;
    }

    public void Delivered(long message, Packet packet)
    {
        AddToHash(EventKind.Delivered, packet);
        if (NeedsText)
            Append($"{packet.Kind} {packet.From}>{packet.To} {packet.Detail}");
        timeline?.Delivered(now(), message);
    }

    public void Lost(long message, Packet packet)
    {
        AddToHash(EventKind.Lost, packet);
        if (NeedsText)
            Append($"lost {packet.Kind} {packet.From}>{packet.To} {packet.Detail}");
        timeline?.Lost(now(), message, "lost by the network");
    }

    private string Write(EventKind kind, FormattableString line)
    {
        AddToHash(kind);
        foreach (var argument in line.GetArguments())
            HashNumbers(argument);
        return NeedsText ? Append(line) : "";
    }

    private string Append(FormattableString line)
    {
        var text = line.ToString(CultureInfo.InvariantCulture);
        _text?.Append(CultureInfo.InvariantCulture, $"{now(),7} {text}\n");
        return text;
    }

    private void AddToHash(EventKind kind, params ReadOnlySpan<ulong> numbers)
    {
        _hash = Fnv.Mix(Fnv.Mix(_hash, (ulong)now()), (ulong)kind);
        foreach (var number in numbers)
            _hash = Fnv.Mix(_hash, number);
    }

    private void AddToHash(EventKind kind, Packet packet)
    {
        AddToHash(kind, packet.From.Value, packet.To.Value);
        if (packet.Message is not { } message)
            return;
        AddToHash(
            kind,
            (ulong)message.Kind,
            message.Term.Value,
            message.Log.Term.Value,
            message.Log.Index.Value,
            message.Commit.Value,
            message.Reject ? 1UL : 0,
            message.Hint.Term.Value,
            message.Hint.Index.Value,
            message.Context,
            (ulong)message.Entries.Count,
            message.Snapshot?.Last.Index.Value ?? 0);
    }

    /// <summary>
    /// Hashes the numbers in an argument. Strings, such as exception messages, are skipped so that rewording them does not change the hash.
    /// </summary>
    private void HashNumbers(object? argument)
    {
        if (argument is null or string)
            return;
        if (argument is Enum)
        {
            _hash = Fnv.Mix(_hash, Convert.ToUInt64(argument, CultureInfo.InvariantCulture));
            return;
        }

        foreach (var character in Convert.ToString(argument, CultureInfo.InvariantCulture)!)
        {
            if (char.IsAsciiDigit(character))
                _hash = Fnv.Mix(_hash, character);
        }
    }
}
