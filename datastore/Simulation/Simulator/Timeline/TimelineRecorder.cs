// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using Raft.Consensus;

namespace Raft.Simulation.Timeline;

/// <summary>Records the events of a simulated run and creates a self-contained HTML page that shows them on a timeline.</summary>
/// <remarks>
/// <para>
/// All times are simulated milliseconds since the start of the run, and must not decrease. The class is not thread-safe. Each
/// event takes about 40 bytes of memory.
/// </para>
/// <para>
/// In the JSON data, an event is an array with a letter, the time and the arguments of the call. Strings and members are represented
/// by their positions in <c>words</c> and <c>members</c>. Only <c>Page/model.js</c> reads this format.
/// </para>
/// </remarks>
/// <param name="seed">The seed that replays this run.</param>
/// <param name="description">A sentence about the run, which names the broken rule if there is one.</param>
public sealed class TimelineRecorder(ulong seed, string description)
{
    private readonly EventBuffer _events = new();
    private readonly Dictionary<string, int> _words = [];
    private readonly Dictionary<MemberId, int> _members = [];

    /// <summary>Whether the page shows the first violation when it opens, instead of the start of the run.</summary>
    public bool OpensAtViolation { get; set; }

    /// <summary>Adds a lane for an initial member or for a member that joins later.</summary>
    public void Lane(long at, MemberId member) => _events.Add("n", at, Position(member));

    /// <summary>Records that a member has stopped. It neither sends nor receives messages until <see cref="Up"/> is called.</summary>
    public void Down(long at, MemberId member, string reason) => _events.Add("x", at, Position(member), Word(reason));

    public void Up(long at, MemberId member) => _events.Add("u", at, Position(member));

    /// <summary>Records that a message was sent.</summary>
    /// <param name="message">A message number that is unique within the run.</param>
    /// <param name="from">The sender.</param>
    /// <param name="to">The receiver.</param>
    /// <param name="kind">The name of the <see cref="MessageKind"/>, which determines the colour and the filter.</param>
    /// <param name="detail">The message fields in human-readable form.</param>
    public void Sent(long at, long message, MemberId from, MemberId to, string kind, string detail) =>
        _events.Add("s", at, message, Position(from), Position(to), Word(kind), Word(detail));

    /// <summary>Records that a message was delivered. A duplicated message is delivered more than once.</summary>
    public void Delivered(long at, long message) => _events.Add("d", at, message);

    /// <summary>Records that a message was lost. A message that is neither delivered nor lost is in flight at the end of the run.</summary>
    public void Lost(long at, long message, string reason) => _events.Add("l", at, message, Word(reason));

    /// <summary>Records a tick of a member's timer. Like a delivered message, it is an input of the member's next step.</summary>
    public void Tick(long at, MemberId member) => _events.Add("t", at, Position(member));

    /// <summary>Records that the disk has completed a write of an earlier step. That is an input of the member's next step.</summary>
    public void Written(long at, MemberId member, long step) => _events.Add("w", at, Position(member), step);

    /// <summary>Records that a member processes its inputs. They cause its messages and states until <see cref="EndStep"/>.</summary>
    /// <param name="step">A number that is unique within the run.</param>
    public void BeginStep(long at, MemberId member, long step) => _events.Add("b", at, Position(member), step);

    public void EndStep(long at) => _events.Add("e", at);

    /// <summary>Records a member's state after an iteration has changed it.</summary>
    /// <param name="role">The member's role.</param>
    /// <param name="term">The member's current term.</param>
    /// <param name="logBase">The index of the last compacted entry, or 0 if there is none.</param>
    /// <param name="logLast">The index of the last log entry.</param>
    /// <param name="commit">The commit index.</param>
    /// <param name="applied">The applied index.</param>
    public void State(long at, MemberId member, Role role, ulong term, ulong logBase, ulong logLast, ulong commit, ulong applied) =>
        _events.Add("r", at, Position(member), (long)role, (long)term, (long)logBase, (long)logLast, (long)commit, (long)applied);

    /// <summary>
    /// Records the start or end of a fault. The fault affects a single member, or the cluster if <paramref name="member"/> is null.
    /// </summary>
    public void Fault(long at, MemberId? member, string text) => _events.Add("f", at, PositionOrCluster(member), Word(text));

    /// <summary>Records any other event, such as a client request, a membership change or a snapshot.</summary>
    public void Note(long at, MemberId? member, string text) => _events.Add("o", at, PositionOrCluster(member), Word(text));

    /// <summary>Records a rule violation.</summary>
    /// <param name="at">The time at which the violation was detected.</param>
    /// <param name="member">The member that violated the rule, or null.</param>
    /// <param name="rule">The name of the rule.</param>
    /// <param name="text">A description of the violation.</param>
    public void Violation(long at, MemberId? member, string rule, string text) =>
        _events.Add("v", at, PositionOrCluster(member), Word(rule), Word(text));

    /// <summary>Writes the page, creating any missing directories and overwriting an existing file.</summary>
    /// <exception cref="IOException">The page cannot be written.</exception>
    public void WriteHtml(string path)
    {
        if (Path.GetDirectoryName(path) is { Length: > 0 } folder)
            Directory.CreateDirectory(folder);
        File.WriteAllText(path, ToHtml());
    }

    /// <summary>Returns the HTML page for the events recorded so far.</summary>
    public string ToHtml() => TimelinePage.Of($"Seed {seed}", ToJson());

    /// <summary>
    /// Returns the recorded data as JSON. HTML special characters are escaped, so the result is safe inside a script element.
    /// </summary>
    internal string ToJson()
    {
        var words = JsonSerializer.Serialize(_words.OrderBy(word => word.Value).Select(word => word.Key));
        var members = JsonSerializer.Serialize(_members.OrderBy(member => member.Value).Select(member => member.Key.ToString()));
        var header = $"\"seed\":\"{seed}\",\"description\":{JsonSerializer.Serialize(description)}"
            + (OpensAtViolation ? ",\"opensAtViolation\":true" : "");
        return $$"""{{{header}},"members":{{members}},"words":{{words}},"events":{{_events}}}""";
    }

    private int PositionOrCluster(MemberId? member) => member is { } one ? Position(one) : -1;

    private int Position(MemberId member) => PositionIn(_members, member);

    private int Word(string text) => PositionIn(_words, text);

    private static int PositionIn<T>(Dictionary<T, int> known, T thing)
        where T : notnull
    {
        if (!known.TryGetValue(thing, out var position))
            known[thing] = position = known.Count;
        return position;
    }
}
