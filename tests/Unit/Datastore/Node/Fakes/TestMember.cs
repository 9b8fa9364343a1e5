// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node.Ports;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Message = Raft.Consensus.Message;

namespace Raft.Node.Tests.Fakes;

/// <summary>One member of a <see cref="TestCluster"/>. Its log and its state survive restarts of its node.</summary>
internal sealed class TestMember : IPeers, IForwarder
{
    private readonly TestCluster _cluster;
    private readonly NodeOptions _options;
    private Node? _node;

    public TestMember(TestCluster cluster, NodeOptions options)
    {
        (_cluster, _options) = (cluster, options);
        Id = options.Consensus.Id;
    }

    public MemberId Id { get; }

    public MemoryLog Log { get; } = new();

    public MemoryState State { get; } = new();

    /// <summary>The error that stopped the node, or null.</summary>
    public Exception? Failure { get; private set; }

    public List<string> Warnings { get; } = [];

    /// <summary>Whether the node has reported its removal from the cluster since its last start.</summary>
    public bool HasReportedRemoval { get; private set; }

    /// <summary>The number of times that the node has requested an iteration.</summary>
    public int WakeUps { get; private set; }

    /// <summary>If not null, expensive commands are added to this queue instead of running immediately.</summary>
    public Queue<Action>? BackgroundQueue { get; set; }

    public bool IsRunning => _node is not null;

    public Node Node => _node ?? throw new InvalidOperationException($"Member {Id} is not running.");

    public NodeStatus Status => Node.Status;

    /// <summary>The peer URLs that the node has passed to the transport.</summary>
    public IReadOnlyDictionary<MemberId, IReadOnlyList<string>> Peers { get; private set; } =
        new Dictionary<MemberId, IReadOnlyList<string>>();

    /// <summary>If set, a history compaction pauses after each step, until the test runs the action.</summary>
    public Queue<Action>? CompactionPauses { get; set; }

    public void Start(RecoveredLog? log = null) => _node = new Node(
        _options,
        new NodePorts(Log, State, this, this, _ => WakeUps++, RunInBackground, error => Failure = error)
        {
            IsDamage = error => error == MemoryState.Damage,
            PauseCompaction = (_, resume) =>
            {
                if (CompactionPauses is null)
                    resume();
                else
                    CompactionPauses.Enqueue(resume);
            },
            Warn = Warnings.Add,
            Removed = () => HasReportedRemoval = true,
        },
        log ?? new RecoveredLog(default, EntryId.Zero, []));

    /// <summary>Stops the node and drops everything that is not durable.</summary>
    /// <returns>The durable contents of the log.</returns>
    public RecoveredLog Crash()
    {
        _node = null;
        (HasReportedRemoval, Failure) = (false, null);
        State.Crash();
        return Log.Crash();
    }

    public void Restart() => Start(Crash());

    public Task<CommandResult> Put(string key, string value) => Node.ProposeAsync(
        new Command { Put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) } });

    /// <summary>Reads the state of this member without a read barrier.</summary>
    public string? Get(string key)
    {
        using var view = Node.Store.OpenView();
        return view.Range(new RangeRequest { Key = ByteString.CopyFromUtf8(key) }).Response!.Kvs.SingleOrDefault()?.Value.ToStringUtf8();
    }

    /// <summary>Returns the revision, the hash of the key-value pairs, and the sessions and leases.</summary>
    public (long Revision, uint Hash, string SessionsAndLeases) Fingerprint()
    {
        using var view = Node.Store.OpenView();
        return (view.Revision, view.HashKv(0).Response!.Hash, State.Dump("saelL"u8));
    }

    public void Update(IReadOnlyDictionary<MemberId, IReadOnlyList<string>> peerUrls) => Peers = peerUrls;

    public void Send(IReadOnlyList<Message> messages) => _cluster.Network.Send(messages);

    public void SendSnapshot(Message message, IStateSnapshot snapshot, Action<bool> completed) =>
        _cluster.Network.SendSnapshot(message, (MemoryState.Snapshot)snapshot, completed);

    public Task<ForwardResponse> ForwardAsync(MemberId leader, ForwardRequest request, CancellationToken cancellation) =>
        _cluster.Network.ForwardAsync(Id, leader, request);

    public Task<LogIndex> ReadIndexAsync(MemberId leader, Term term, CancellationToken cancellation) =>
        _cluster.Network.ReadIndexAsync(Id, leader, term);

    public Task<bool> PingAsync(MemberId leader, bool isLarge) => Task.FromResult(_cluster.Network.IsConnected(Id, leader));

    private void RunInBackground(Action command)
    {
        if (BackgroundQueue is null)
            command();
        else
            BackgroundQueue.Enqueue(command);
    }
}
