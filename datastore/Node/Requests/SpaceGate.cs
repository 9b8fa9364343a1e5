// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue.Requests;
using Raft.Protocol.V1;
using Raft.Serving;

namespace Raft.Node.Requests;

/// <summary>
/// Keeps writes out of the log while a quorum has no disk space for them, because a member cannot skip a committed write. The leader counts
/// the cost of each write until the members' reports include it. Unlike the NOSPACE alarm, this needs no replicated state: writes resume
/// as soon as there is room. Deletes may use part of the reserve, because they lead to free space only after they have taken some.
/// </summary>
internal sealed class SpaceGate(NodeOptions options, ConsensusModule consensus, ConcurrentStore store)
{
    /// <summary>The end of the log at past ticks, each with the cost of all writes up to there. The first applies to all before.</summary>
    private readonly List<(LogIndex Last, long Bytes)> _marks = [default];

    private SpaceReport? _report;
    private long _countedBytes;
    private long _unreportedBytes;
    private volatile bool _isFull;
    private long _storedBytesMax;

    /// <summary>Whether writes that add data are rejected. Safe to read from any thread.</summary>
    public bool IsFull => _isFull;

    /// <summary>The limit for the <see cref="WriteCost.StoredBytes"/> of one write. Safe to read from any thread.</summary>
    public long StoredBytesMax => Volatile.Read(ref _storedBytesMax);

    /// <summary>The part of <see cref="StoredBytesMax"/> that earlier writes leave.</summary>
    public long StoredBytesLeft => GetLimit(RoomLeft);

    /// <summary>Whether deletes have used their part of the reserve, and must wait until space has been reclaimed.</summary>
    public bool DelaysDeletes => RoomLeft < -options.ReserveBytes / 4;

    private long RoomLeft => (consensus.QuorumRoom ?? long.MaxValue) - _unreportedBytes;

    public void HandleReport(SpaceReport report)
    {
        _report = report;
        HandleApplied();
    }

    /// <summary>Keeps this member's room consistent with its applied index, because it reports both together.</summary>
    public void HandleApplied()
    {
        if (_report is { } report)
            consensus.Room = report.RoomBytes - (store.WrittenBytes - report.WrittenBytes);
    }

    public void Tick()
    {
        if (_marks[^1].Bytes != _countedBytes)
            _marks.Add((consensus.Status.Last.Index, _countedBytes));

        var oldest = _marks.Count - 1;
        var predicted = consensus.PredictQuorumRoom(applied =>
        {
            var mark = Math.Max(0, _marks.FindLastIndex(mark => mark.Last <= applied));
            oldest = Math.Min(oldest, mark);
            return _countedBytes - _marks[mark].Bytes;
        });
        _marks.RemoveRange(0, oldest);
        _unreportedBytes = consensus.QuorumRoom - predicted ?? 0;
    }

    /// <summary>Updates the values that other threads read.</summary>
    public void Publish()
    {
        // A follower serves requests before the leader's first report. Until then, it assumes that the others are like itself.
        Volatile.Write(ref _storedBytesMax, GetLimit(consensus.QuorumRoom ?? consensus.Room));
        _isFull = consensus.QuorumRoom <= 0;
    }

    public bool Rejects(Command command) => consensus.QuorumRoom <= 0 && RequestShape.AddsData(command);

    /// <summary>Whether the leader must wait for further reports before it appends a command.</summary>
    public bool Delays(Command command, WriteCost cost) => RequestShape.WritesData(command)
        && (DelaysDeletes || (RoomLeft <= 0 && RequestShape.AddsData(command))
            || (cost.StoredBytes > StoredBytesLeft && WriteCost.DependsOnStore(command)));

    /// <summary>Counts a command that the leader has appended.</summary>
    public void Count(WriteCost cost)
    {
        _countedBytes += cost.DiskBytes;
        _unreportedBytes += cost.DiskBytes;
    }

    /// <summary>
    /// Measures a forwarded command, and returns null if it is too large. The leader does that itself, because followers send no
    /// cost. Safe to call from any thread.
    /// </summary>
    public WriteCost? Measure(Command command)
    {
        var limits = new WriteLimits(Bytes: long.MaxValue, DiskBytes: StoredBytesMax);
        try
        {
            using var view = store.OpenView();
            return view.IsRetry(command) || view.CheckAccess(command) is not null ? WriteCost.Estimate(command)
                : view.Measure(command, limits) is var cost && cost.Check(limits) is null ? cost
                : null;
        }
        catch (IOException)
        {
            return WriteCost.Estimate(command); // applying the command meets the same error, and handles it
        }
    }

    private long GetLimit(long room) => Math.Clamp(room, 0, long.MaxValue / 2) + (options.ReserveBytes / 8);
}
