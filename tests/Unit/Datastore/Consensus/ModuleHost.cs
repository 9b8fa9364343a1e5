// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Raft.World;

namespace Raft.Consensus.Tests;

/// <summary>A consensus module with a simulated disk, and a state machine that records the applied commands.</summary>
internal sealed class ModuleHost
{
    private readonly Func<MemberId, ConsensusOptions> _options;
    private readonly Queue<Output> _writes = new();
    private readonly CoreDisk _disk = new();
    private readonly SortedDictionary<ulong, string> _applied = [];
    private SortedDictionary<ulong, string> _baseState = [];

    public ModuleHost(MemberId id, Configuration configuration, Func<MemberId, ConsensusOptions> options)
    {
        Id = id;
        _options = options;
        _disk.BaseConfiguration = configuration;
        Module = Start();
        LabLinkAttribute.Recording.AddMember(id, () => IsUp ? Module : null, _disk);
    }

    public MemberId Id { get; }

    public ConsensusModule Module { get; private set; }

    public bool IsUp { get; private set; } = true;

    /// <summary>Whether writes complete immediately; otherwise they complete when a test calls <see cref="Sync"/>.</summary>
    public bool SyncsImmediately { get; set; } = true;

    public int WritesInFlight => _writes.Count;

    public List<ReleasedRead> Reads { get; } = [];

    public List<ulong> DroppedReads { get; } = [];

    /// <summary>The applied commands, without empty entries and configuration changes.</summary>
    public IEnumerable<string> Commands => _applied.Values;

    /// <summary>The entries of the durable log, as "index@term".</summary>
    public IEnumerable<string> DurableLog => DurableEntries.Select(static id => id.ToString());

    public IEnumerable<EntryId> DurableEntries => _disk.Log.Entries.Select(static entry => entry.Id);

    public bool HoldsDurably(EntryId id) => id == _disk.Log.Base || DurableEntries.Contains(id);

    /// <summary>All entries applied since the last start, as "index@term".</summary>
    public List<string> AppliedIds { get; } = [];

    public HardState DurableState => _disk.HardState;

    public ConsensusStatus Status => Module.Status;

    /// <summary>Processes the module's pending output.</summary>
    /// <returns>The messages to send.</returns>
    public List<Message> Work()
    {
        var messages = new List<Message>();
        while (IsUp && Module.HasOutput)
        {
            var output = Module.TakeOutput();
            messages.AddRange(output.Messages);
            if (output.PersistSequence != 0)
                _writes.Enqueue(output);
            if (SyncsImmediately)
                Sync(int.MaxValue);
            foreach (var entry in output.Committed)
                Apply(entry);
            Reads.AddRange(output.ReleasedReads);
            DroppedReads.AddRange(output.DroppedReads);
        }

        return messages;
    }

    /// <summary>Completes the oldest writes.</summary>
    public void Sync(int writes)
    {
        for (; writes > 0 && _writes.TryDequeue(out var output); writes--)
        {
            Write(output);
            Module.Persisted(output.PersistSequence);
        }
    }

    /// <summary>Crashes after the oldest write has become durable, but before its completion is reported.</summary>
    public void SyncAndCrash()
    {
        Write(_writes.Dequeue());
        Crash();
    }

    /// <summary>
    /// Restarts with a log that contains entries of the given terms. Tests use this to start from a figure in the Raft paper.
    /// </summary>
    public void RestartWith(HardState state, params ReadOnlySpan<ulong> termsOfEntries)
    {
        Crash();
        _disk.HardState = state;
        _disk.Log.Reset(EntryId.Zero, []);
        foreach (var term in termsOfEntries)
        {
            var id = new EntryId(new Term(term), _disk.Log.Last.Index.Next);
            _disk.Log.Write(new LogEntry(id, EntryKind.Command, ModuleCluster.Bytes(id.ToString())));
        }

        Restart();
    }

    public void Crash()
    {
        IsUp = false;
        _writes.Clear();
    }

    public void Restart()
    {
        _applied.Clear();
        foreach (var (index, word) in _baseState)
            _applied[index] = word;
        Module = Start();
        IsUp = true;
    }

    /// <summary>Persists the state machine and compacts the log.</summary>
    public void Compact(LogIndex upTo)
    {
        _disk.BaseConfiguration = Module.Status.Configuration;
        _baseState = new(_applied.Where(word => word.Key <= upTo.Value).ToDictionary());
        _disk.Log.CompactTo(upTo);
        Module.Compact(upTo);
    }

    /// <summary>Returns a snapshot of the applied state.</summary>
    public (SnapshotMetadata Metadata, SortedDictionary<ulong, string> State) TakeSnapshot()
    {
        var status = Module.Status;
        return (new SnapshotMetadata(_disk.Log.IdAt(status.Applied), status.Configuration), new(_applied));
    }

    public void ReceiveSnapshotData(SortedDictionary<ulong, string> state) => _received = state;

    private SortedDictionary<ulong, string>? _received;

    private void Write(Output output)
    {
        _disk.Write(output);
        if (output.InstallSnapshot is null)
            return;
        _baseState = _received!;
        _applied.Clear();
        foreach (var (index, word) in _baseState)
            _applied[index] = word;
    }

    private void Apply(LogEntry entry)
    {
        AppliedIds.Add(entry.Id.ToString());
        if (entry.Kind == EntryKind.Command && !entry.Data.IsEmpty)
            _applied[entry.Id.Index.Value] = Encoding.UTF8.GetString(entry.Data.Span);
        Module.Applied(entry.Id.Index);
    }

    private ConsensusModule Start() => new(_options(Id), _disk.Recover());
}
