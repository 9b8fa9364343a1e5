// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Raft.Consensus;
using Raft.World.Checks;
using Raft.World.Rules;

namespace Raft.World;

/// <summary>
/// Runs a scenario and describes it as JSON frames for the lab page. A frame contains the time and the parts that have changed: individual
/// members, or the complete lists of messages and cut links.
/// </summary>
/// <remarks>Only <c>datastore/Simulation/Lab/Page/run.js</c> reads this format.</remarks>
internal sealed class Recorder
{
    private readonly Cluster _cluster;
    private readonly Queue<ScriptAction> _script;
    private readonly Dictionary<MemberId, int> _hashedVersions = [];
    private readonly Dictionary<MemberId, int> _versions = [];
    private Configuration _configuration = Configuration.Empty;
    private int _networkVersion = -1;
    private int _violations;
    private int _notes;
    private ulong _hash = Fnv.Offset;

    public Recorder(Scenario scenario)
    {
        _cluster = new Cluster(scenario.Members, scenario.Seed, BrokenRules.Find(scenario.Rule));
        _script = new Queue<ScriptAction>(scenario.Script);
    }

    /// <summary>
    /// A short hash of the run's member states so far. If it differs for the same scenario, the consensus core has changed.
    /// </summary>
    public string Hash => (_hash & 0xffffff).ToString("x6", CultureInfo.InvariantCulture);

    /// <summary>Whether the last call to <see cref="Record"/> reached its end time. If not, repeat the call to continue.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Advances the run to the given time and records its frames.</summary>
    /// <param name="from">The time at which recording starts. The first recorded frame contains the complete state.</param>
    /// <param name="until">The time at which recording stops, in milliseconds.</param>
    /// <param name="eventsMax">The maximum number of events that this call executes.</param>
    /// <returns>A JSON array of frames.</returns>
    public string Record(long from, long until, int eventsMax = int.MaxValue)
    {
        var buffer = new ArrayBufferWriter<byte>(64 * 1024);
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartArray();
            IsComplete = Advance(json, from, until, eventsMax);
            json.WriteEndArray();
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    private bool Advance(Utf8JsonWriter json, long from, long until, int eventsMax)
    {
        var isIncluded = _cluster.Now >= from;
        if (isIncluded)
            WriteFrame(json, null);
        for (var events = 0; events < eventsMax; events++)
        {
            ScriptAction? action = null;
            var limit = _script.TryPeek(out var next) ? Math.Min(until, next.At) : until;
            if (!_cluster.Step(limit))
            {
                if (next is null || next.At > until)
                    return true;
                action = _script.Dequeue();
                _cluster.Act(action);
            }

            UpdateHash();
            isIncluded |= _cluster.Now >= from;
            if (isIncluded)
                WriteFrame(json, action);
            else
                (_violations, _notes) = (_cluster.Violations.Count, _cluster.Notes.Count);
        }

        return false;
    }

    private void WriteFrame(Utf8JsonWriter json, ScriptAction? action)
    {
        if (!ReferenceEquals(_configuration, _cluster.Configuration))
        {
            _configuration = _cluster.Configuration;
            _versions.Clear();
        }

        var members = _cluster.Members.Where(member => HasChanged(member, _versions)).ToList();
        var hasMessages = _networkVersion != _cluster.Network.Version;
        if (members.Count == 0 && !hasMessages && action is null
            && _violations == _cluster.Violations.Count && _notes == _cluster.Notes.Count)
            return;
        json.WriteStartObject();
        json.WriteNumber("at", _cluster.Now);
        json.WriteString("hash", Hash);
        if (action is not null)
            json.WriteString("action", action.ToString());
        if (members.Count > 0)
        {
            json.WriteStartArray("members");
            foreach (var member in members)
                LabFrames.WriteMember(json, member.Id, member.Core, member.Disk, _configuration, member.TimerStart);
            json.WriteEndArray();
        }

        if (hasMessages)
            LabFrames.WriteNetwork(json, _cluster.Network.InFlight, _cluster.Network.Cut);
        _networkVersion = _cluster.Network.Version;
        WriteViolations(json);
        WriteNotes(json);
        json.WriteEndObject();
    }

    /// <summary>
    /// Whether a member has changed since its version was last stored in the given dictionary. Stores the current version.
    /// </summary>
    private static bool HasChanged(ClusterMember member, Dictionary<MemberId, int> versions)
    {
        if (versions.TryGetValue(member.Id, out var version) && version == member.Version)
            return false;
        versions[member.Id] = member.Version;
        return true;
    }

    private void UpdateHash()
    {
        foreach (var member in _cluster.Members)
        {
            if (!HasChanged(member, _hashedVersions))
                continue;
            if (member.Core is not { } core)
                continue;
            _hash = Fnv.Mix(Fnv.Mix(Fnv.Mix(_hash, member.Id.Value), (ulong)core.Role), core.Term.Value);
            _hash = Fnv.Mix(Fnv.Mix(Fnv.Mix(_hash, core.Commit.Value), member.Log.Last.Term.Value), member.Log.Last.Index.Value);
        }
    }

    private void WriteViolations(Utf8JsonWriter json)
    {
        if (_violations == _cluster.Violations.Count)
            return;
        json.WriteStartArray("violations");
        foreach (var violation in _cluster.Violations.Skip(_violations))
        {
            json.WriteStartObject();
            json.WriteString("rule", violation.Rule.Name);
            json.WriteString("explanation", violation.Rule.Explanation);
            json.WriteString("observation", violation.Observation);
            json.WriteString("severity", violation.IsDamage ? "damage" : violation.IsStop ? "stop" : "cause");
            json.WriteEndObject();
        }

        json.WriteEndArray();
        _violations = _cluster.Violations.Count;
    }

    private void WriteNotes(Utf8JsonWriter json)
    {
        if (_notes == _cluster.Notes.Count)
            return;
        json.WriteStartArray("notes");
        foreach (var note in _cluster.Notes.Skip(_notes))
            json.WriteStringValue(note);
        json.WriteEndArray();
        _notes = _cluster.Notes.Count;
    }
}
