// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;

namespace Raft.Consensus.Tests;

/// <summary>
/// Runs a scenario file. Lines that start with "> " are commands, and the indented lines after a command are its output. All
/// other lines are explanations. See <c>tests/Scenarios/README.md</c> for the commands.
/// </summary>
internal sealed class ScenarioRunner
{
    private const string CommandPrefix = "> ";
    private const string OutputPrefix = "    ";

    private readonly StringBuilder _output = new();
    private readonly Dictionary<MemberId, ConsensusStatus> _known = [];
    private ModuleCluster _cluster = new(0);
    private bool _showsMessages;

    private ModuleHost Leader => _cluster.Members.Any(static member => member.IsUp && member.Status.Role == Role.Leader)
        ? _cluster.Leader
        : throw new InvalidDataException("the cluster has no leader; elect one with 'timeout 1' or 'tick 30'");

    /// <summary>Runs all commands.</summary>
    /// <returns>The scenario text, with the expected output replaced by the actual output.</returns>
    public static string Run(string file)
    {
        var scenario = new ScenarioRunner();
        foreach (var (index, line) in file.ReplaceLineEndings("\n").TrimEnd('\n').Split('\n').Index())
        {
            if (line.StartsWith(OutputPrefix, StringComparison.Ordinal))
                continue;
            scenario._output.Append(line).Append('\n');
            if (line.StartsWith(CommandPrefix, StringComparison.Ordinal))
                scenario.ExecuteLine(index + 1, line[CommandPrefix.Length..]);
        }

        return scenario._output.ToString();
    }

    private void ExecuteLine(int number, string command)
    {
        try
        {
            Execute(command);
        }
        catch (Exception error)
        {
            var cause = error is KeyNotFoundException ? "the cluster has no such member" : error.Message;
            throw new InvalidDataException($"line {number}, '{command}': {cause}");
        }
    }

    private void Execute(string command)
    {
        var words = command.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var numbers = words
            .Where(static word => ulong.TryParse(word, out _))
            .Select(static word => ulong.Parse(word, CultureInfo.InvariantCulture)).ToArray();
        switch (words)
        {
            case ["cluster", _, .. var rule]:
                Start((int)numbers[0], string.Join(' ', rule));
                break;
            case ["show", "messages"]:
                _showsMessages = true;
                break;
            case ["hide", "messages"]:
                _showsMessages = false;
                break;
            case ["timeout", _]:
                _cluster[numbers[0]].Module.Campaign();
                Observe();
                break;
            case ["tick", _]:
                _cluster.Tick((int)numbers[0]);
                break;
            case ["write", var value]:
                Write($"the leader returns {Leader.Module.Propose(ModuleCluster.Bytes(value)).Outcome}");
                break;
            case ["write", var value, "at", _]:
                Write($"{numbers[0]} returns {_cluster[numbers[0]].Module.Propose(ModuleCluster.Bytes(value)).Outcome}");
                break;
            case ["partition", ..]:
                Partition(command["partition".Length..]);
                break;
            case ["heal"]:
                _cluster.Heal();
                _cluster.Delivers = static _ => true;
                break;
            case ["lose", "entries", "of", "term", _]:
                _cluster.LoseEntriesOf(new Term(numbers[0]));
                break;
            case ["crash", ..]:
                foreach (var id in numbers)
                    _cluster[id].Crash();
                break;
            case ["restart", _]:
                _cluster[numbers[0]].Restart();
                break;
            case ["restart", _, "with", "log", .., "in", "term", _]:
                _cluster[numbers[0]].RestartWith(new HardState(new Term(numbers[^1]), MemberId.None, LogIndex.Zero), numbers.AsSpan(1..^1));
                break;
            case ["compact", _]:
                _cluster[numbers[0]].Compact(_cluster[numbers[0]].Status.Applied);
                break;
            case ["start", _]:
                _cluster.AddMember(numbers[0]);
                break;
            case ["add", "learner", _]:
                Change(ConfigurationChangeKind.AddLearner, numbers[0]);
                break;
            case ["promote", _]:
                Change(ConfigurationChangeKind.PromoteLearner, numbers[0]);
                break;
            case ["remove", _]:
                Change(ConfigurationChangeKind.RemoveMember, numbers[0]);
                break;
            case ["transfer", "to", _]:
                Write($"the leader returns {Leader.Module.TransferLeadership(new MemberId(numbers[0]))}");
                break;
            case ["logs"]:
                WriteLogs();
                break;
            default:
                throw new InvalidDataException("unknown command; see tests/Scenarios/README.md");
        }

        _cluster.Settle();
    }

    private void Start(int voters, string rule)
    {
        var rules = rule switch
        {
            "" => ConsensusRules.Standard,
            "without the commit rule" => new WithoutCommitRule(),
            _ => throw new InvalidDataException($"unknown rule '{rule}'"),
        };
        _known.Clear();
        _cluster = new ModuleCluster(voters, tune: options => options with { Rules = rules, AppendBytesMax = 1 })
        {
            OnMessage = WriteMessage,
            OnStep = Observe,
        };
    }

    private void Change(ConfigurationChangeKind kind, ulong id)
    {
        var change = new ConfigurationChange(kind, new MemberId(id), ReadOnlyMemory<byte>.Empty);
        Write($"the leader returns {Leader.Module.ProposeChange(change).Outcome}");
    }

    /// <summary>Cuts all links between the groups in a command such as "partition 1 2 | 3 4 5".</summary>
    private void Partition(string groups)
    {
        _cluster.Heal();
        var sides = groups.Split('|')
            .Select(static side => side.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(ulong.Parse).ToArray()).ToArray();
        foreach (var from in sides)
        {
            foreach (var to in sides.Where(side => side != from))
            {
                foreach (var (sender, receiver) in from.SelectMany(sender => to.Select(receiver => (sender, receiver))))
                    _cluster.Cut(sender, receiver);
            }
        }
    }

    /// <summary>Prints the state changes since the last call.</summary>
    private void Observe()
    {
        foreach (var member in _cluster.Members.Where(static member => member.IsUp))
        {
            var status = member.Status;
            if (!_known.TryGetValue(member.Id, out var known))
            {
                _known[member.Id] = status;
                continue;
            }

            _known[member.Id] = status;
            if (status.Role != known.Role)
                Write($"{member.Id} becomes {(status.Role == Role.Leader ? "the" : "a")} {Name(status.Role)} in term {status.Term}");
            if (status.Base != known.Base && status.Last.Index.Value > known.Last.Index.Value && status.Base.Index > known.Last.Index)
                Write($"{member.Id} installs a snapshot of the entries up to {status.Base}");
            if (status.Commit > known.Commit)
                Write($"{member.Id} commits the entries up to {status.Commit}");
            if (!status.Configuration.Equals(known.Configuration))
                Write($"{member.Id} uses the configuration: {status.Configuration}");
        }
    }

    private void WriteMessage(Message message, bool isDelivered)
    {
        if (!_showsMessages)
            return;
        var details = message.Kind switch
        {
            MessageKind.PreVoteRequest or MessageKind.VoteRequest => $", last entry {message.Log}",
            MessageKind.AppendRequest =>
                $", after {message.Log}, entries [{string.Join(' ', message.Entries.Select(static entry => entry.Id))}], "
                + $"commit {message.Commit}",
            MessageKind.AppendResponse when message.Reject => $", rejects {message.Log}, may match at {message.Hint}",
            MessageKind.AppendResponse => $", matches up to {message.Log}",
            MessageKind.PreVoteResponse or MessageKind.VoteResponse => message.Reject ? ", rejected" : ", granted",
            _ => "",
        };
        Write($"{message.From} -> {message.To}  {message.Kind}, term {message.Term}{details}{(isDelivered ? "" : " (lost)")}");
    }

    private void WriteLogs()
    {
        Write("member  role           term  terms of the entries: committed | not committed");
        foreach (var member in _cluster.Members)
        {
            var status = member.Status;
            var terms = member.DurableEntries.ToLookup(entry => entry.Index <= status.Commit, entry => entry.Term.ToString());
            string[] snapshot = status.Base == EntryId.Zero ? [] : [$"(snapshot up to {status.Base})"];
            string[] log = [.. snapshot, .. terms[true], "|", .. terms[false]];
            Write($"{member.Id,-6}  {(member.IsUp ? Name(status.Role) : "stopped"),-13}  {status.Term,-4}  {string.Join(' ', log)}");
        }
    }

    private void Write(string line) => _output.Append(OutputPrefix).Append(line).Append('\n');

    private static string Name(Role role) => role switch
    {
        Role.Follower => "follower",
        Role.PreCandidate => "pre-candidate",
        Role.Candidate => "candidate",
        _ => "leader",
    };

    /// <summary>Introduces the bug shown in figure 8 of the Raft paper.</summary>
    private sealed class WithoutCommitRule : ConsensusRules
    {
        public override bool CanCommit(Term entryTerm, Term currentTerm) => true;
    }
}
