// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using Raft.Consensus;

namespace Raft.World;

/// <summary>Writes members and messages in the JSON format that <c>datastore/Simulation/Lab/Page/run.js</c> reads.</summary>
internal static class LabFrames
{
    /// <summary>Writes a member's state as JSON. For a stopped member, the state is read from its disk.</summary>
    public static void WriteMember(
        Utf8JsonWriter json, MemberId id, ConsensusModule? core, CoreDisk disk, Configuration configuration, long timerStart)
    {
        json.WriteStartObject();
        json.WriteNumber("id", id.Value);
        json.WriteString("kind", configuration.Voters.Contains(id) ? "voter" : configuration.Learners.Contains(id) ? "learner" : "none");
        if (core is not null)
            WriteState(json, core, timerStart);
        else
            WriteDisk(json, disk.HardState);
        var log = core?.State.Log;
        var (@base, last) = (log?.Base ?? disk.Log.Base, log?.Last ?? disk.Log.Last);
        json.WriteNumber("base", @base.Index.Value);
        json.WriteStartArray("log");
        for (var index = @base.Index.Next; index <= last.Index; index = index.Next)
        {
            var entry = log is null ? disk.Log.Entries[(int)(index.Value - @base.Index.Value) - 1] : log[index];
            json.WriteStartArray();
            json.WriteNumberValue(entry.Id.Term.Value);
            json.WriteStringValue(ClusterMember.WordOf(entry));
            json.WriteNumberValue(disk.Log.Holds(entry.Id) ? 1 : 0);
            json.WriteEndArray();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    private static void WriteDisk(Utf8JsonWriter json, HardState state)
    {
        json.WriteString("role", "stopped");
        json.WriteNumber("term", state.Term.Value);
        json.WriteNumber("vote", state.Vote.Value);
        json.WriteNumber("commit", 0);
    }

    private static void WriteState(Utf8JsonWriter json, ConsensusModule core, long timerStart)
    {
        var state = core.State;
        json.WriteString("role", core.Role switch
        {
            Role.Follower => "follower",
            Role.PreCandidate => "precandidate",
            Role.Candidate => "candidate",
            _ => "leader",
        });
        json.WriteNumber("term", core.Term.Value);
        json.WriteNumber("vote", state.VotedFor.Value);
        json.WriteNumber("leader", core.Leader.Value);
        json.WriteNumber("commit", core.Commit.Value);
        json.WriteNumber("timerStart", timerStart);
        json.WriteNumber("timerEnd", timerStart + (state.ElectionTimeout * Cluster.TickMs));
        if (core.Role is Role.Candidate or Role.PreCandidate)
        {
            json.WriteStartArray("votes");
            foreach (var (voter, isGranted) in state.Votes.OrderBy(static vote => vote.Key))
            {
                if (isGranted)
                    json.WriteNumberValue(voter.Value);
            }

            json.WriteEndArray();
            json.WriteNumber("quorum", state.Rules.QuorumSize(state.Configuration.Voters.Count));
        }

        if (state.LeaderState is not { } leader)
            return;
        json.WriteStartObject("progress");
        foreach (var progress in leader.Members)
        {
            json.WriteStartArray(progress.Id.ToString());
            json.WriteNumberValue(progress.Match.Value);
            json.WriteNumberValue(progress.Next.Value);
            json.WriteEndArray();
        }

        json.WriteEndObject();
    }

    public static void WriteNetwork(Utf8JsonWriter json, IEnumerable<Flight> flights, IEnumerable<(MemberId From, MemberId To)> cut)
    {
        json.WriteStartArray("messages");
        foreach (var flight in flights)
        {
            var message = flight.Message;
            json.WriteStartObject();
            json.WriteNumber("id", flight.Number);
            json.WriteString("kind", message.Kind.ToString());
            json.WriteNumber("from", message.From.Value);
            json.WriteNumber("to", message.To.Value);
            json.WriteNumber("term", message.Term.Value);
            json.WriteNumber("sent", flight.SentAt);
            json.WriteNumber("arrives", flight.ArrivesAt == Flight.Held ? -1 : flight.ArrivesAt);
            json.WriteBoolean("lost", flight.IsLost);
            json.WriteBoolean("rejects", message.Reject);
            json.WriteNumber("index", message.Log.Index.Value);
            json.WriteNumber("indexTerm", message.Log.Term.Value);
            json.WriteNumber("commit", message.Commit.Value);
            if (message.Entries is [var entry, ..])
            {
                json.WriteString("word", ClusterMember.WordOf(entry));
                json.WriteNumber("entryTerm", entry.Id.Term.Value);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteStartArray("cut");
        foreach (var (from, to) in cut)
        {
            json.WriteStartArray();
            json.WriteNumberValue(from.Value);
            json.WriteNumberValue(to.Value);
            json.WriteEndArray();
        }

        json.WriteEndArray();
    }
}
