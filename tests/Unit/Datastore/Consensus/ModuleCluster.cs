// SPDX-License-Identifier: Apache-2.0

using System.Text;

namespace Raft.Consensus.Tests;

/// <summary>A cluster of consensus modules. By default, the network delivers all messages immediately and in order.</summary>
internal sealed class ModuleCluster
{
    private readonly HashSet<(ulong From, ulong To)> _cut = [];
    private readonly Queue<Message> _network = new();
    private readonly SortedDictionary<ulong, ModuleHost> _members = [];
    private readonly Func<ConsensusOptions, ConsensusOptions> _tune;

    public ModuleCluster(int voters, int learners = 0, Func<ConsensusOptions, ConsensusOptions>? tune = null)
    {
        _tune = tune ?? (options => options);
        LabLinkAttribute.Recording.Cut = _cut.Select(static link => (Id(link.From), Id(link.To)));
        var configuration = new Configuration(
            [.. Enumerable.Range(1, voters).Select(id => new MemberId((ulong)id))],
            [.. Enumerable.Range(voters + 1, learners).Select(id => new MemberId((ulong)id))]);
        foreach (var id in configuration.Members)
            _members[id.Value] = new ModuleHost(id, configuration, Options);
    }

    /// <summary>All sent messages, including lost ones.</summary>
    public List<Message> Sent { get; } = [];

    /// <summary>Decides whether a message is delivered or dropped.</summary>
    public Func<Message, bool> Delivers { get; set; } = _ => true;

    /// <summary>Whether snapshots are delivered immediately; otherwise they remain in flight.</summary>
    public bool DeliversSnapshots { get; set; } = true;

    /// <summary>Called for each message, with a flag that indicates whether it was delivered.</summary>
    public Action<Message, bool>? OnMessage { get; set; }

    /// <summary>Called after each change to a member.</summary>
    public Action? OnStep { get; set; }

    public ModuleHost this[ulong id] => _members[id];

    public IEnumerable<ModuleHost> Members => _members.Values;

    public ModuleHost Leader => _members.Values
        .Where(member => member.IsUp && member.Status.Role == Role.Leader)
        .MaxBy(member => member.Status.Term.Value)!;

    public static MemberId Id(ulong id) => new(id);

    public static byte[] Bytes(string word) => Encoding.UTF8.GetBytes(word);

    /// <summary>Starts a member with an empty disk. The member is not part of the configuration yet.</summary>
    public ModuleHost AddMember(ulong id) => _members[id] = new ModuleHost(new MemberId(id), Configuration.Empty, Options);

    public void Cut(ulong from, ulong to) => _cut.Add((from, to));

    public void Isolate(ulong id)
    {
        foreach (var other in _members.Keys)
        {
            _cut.Add((id, other));
            _cut.Add((other, id));
        }
    }

    public void Heal() => _cut.Clear();

    /// <summary>
    /// Drops every append request that would make the receiver store an entry from the given term. Requests that the receiver rejects are
    /// still delivered, so that the leader can replicate earlier entries.
    /// </summary>
    public void LoseEntriesOf(Term term) => Delivers = message =>
        !(message.Entries.Any(entry => entry.Id.Term == term) && this[message.To.Value].HoldsDurably(message.Log));

    /// <summary>Queues a message that the test has constructed.</summary>
    public void Inject(Message message) => _network.Enqueue(message);

    /// <summary>Processes the output of all members and delivers all messages, until there is nothing left to do.</summary>
    public void Settle()
    {
        for (var rounds = 0; rounds < 10_000; rounds++)
        {
            foreach (var member in _members.Values)
            {
                Send(member.Work());
                OnStep?.Invoke();
            }

            if (!_network.TryDequeue(out var message))
                return;
            Deliver(message);
            OnStep?.Invoke();
        }

        Assert.Fail("The cluster still has messages to deliver after 10,000 rounds.");
    }

    /// <summary>Advances the clocks of all running members, and calls <see cref="Settle"/> after each tick.</summary>
    public void Tick(int ticks = 1)
    {
        for (; ticks > 0; ticks--)
        {
            foreach (var member in _members.Values.Where(member => member.IsUp))
                member.Module.Tick();
            Settle();
        }
    }

    /// <summary>Advances the clock of a single member.</summary>
    public void TickOnly(ulong id, int ticks)
    {
        for (; ticks > 0; ticks--)
        {
            this[id].Module.Tick();
            Settle();
        }
    }

    public void Elect(ulong id)
    {
        this[id].Module.Campaign();
        Settle();
        Assert.Equal(Role.Leader, this[id].Status.Role);
    }

    public EntryId Propose(string word)
    {
        var result = Leader.Module.Propose(Bytes(word));
        Assert.Equal(ProposalOutcome.Accepted, result.Outcome);
        Settle();
        return result.Entry;
    }

    public ProposalResult Change(ConfigurationChangeKind kind, ulong id)
    {
        var result = Leader.Module.ProposeChange(new ConfigurationChange(kind, new MemberId(id), ReadOnlyMemory<byte>.Empty));
        Settle();
        return result;
    }

    private void Send(List<Message> messages)
    {
        foreach (var message in messages)
        {
            Sent.Add(message);
            if (!_cut.Contains((message.From.Value, message.To.Value)) && Delivers(message))
                _network.Enqueue(message);
            else
                Report(message, false);
        }
    }

    private void Report(Message message, bool isDelivered)
    {
        LabLinkAttribute.Recording.AddStep(message, isDelivered);
        OnMessage?.Invoke(message, isDelivered);
    }

    private void Deliver(Message message)
    {
        _members.TryGetValue(message.To.Value, out var receiver);
        Report(message, receiver is { IsUp: true });
        if (receiver is not { IsUp: true })
        {
            if (message.Kind == MessageKind.SnapshotRequest)
                this[message.From.Value].Module.SnapshotSent(message.To, delivered: false);
            return;
        }

        if (message is { Kind: MessageKind.SnapshotRequest, Snapshot: null })
        {
            if (!DeliversSnapshots)
                return;
            var sender = this[message.From.Value];
            var (metadata, state) = sender.TakeSnapshot();
            receiver.ReceiveSnapshotData(state);
            receiver.Module.Receive(message with { Snapshot = metadata });
            sender.Module.SnapshotSent(message.To, delivered: true);
            return;
        }

        receiver.Module.Receive(message);
    }

    // Returns a member's options. The election timeout increases with the ID, so member 1 always campaigns first.
    private ConsensusOptions Options(MemberId id) => _tune(new ConsensusOptions
    {
        Id = id,
        Random = below => (int)Math.Min((id.Value - 1) * 2, (ulong)below - 1),
    });
}
