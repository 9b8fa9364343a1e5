// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue.Requests;
using Raft.Protocol.V1;

namespace Raft.Node.Requests;

/// <summary>
/// Keeps writes out of the log while a quorum has no disk space for them. A member cannot skip a committed write, so it would have to stop.
/// Unlike the NOSPACE alarm, this needs no state: writes resume as soon as there is room. Deletes may use part of the reserve, because they
/// lead to free space only after they have taken some.
/// </summary>
internal sealed class SpaceGate(NodeOptions options, ConsensusModule consensus)
{
    /// <summary>A write is stored in the log, in the store and, until files are merged, in the history.</summary>
    private const int Copies = 3;

    private const int OverheadBytes = 128;

    /// <summary>The size of the writes of the last few ticks, which the members' reports may not include yet.</summary>
    private long _recentBytes;
    private volatile bool _isFull;
    private long _deletedBytesMax;

    /// <summary>Whether writes that add data are rejected. Safe to read from any thread.</summary>
    public bool IsFull => _isFull;

    /// <summary>The disk space that one delete may take. Safe to read from any thread.</summary>
    public long DeletedBytesMax => Volatile.Read(ref _deletedBytesMax);

    /// <summary>Whether deletes have used their part of the reserve, and must wait until space has been reclaimed.</summary>
    public bool DelaysDeletes => consensus.QuorumRoom < -options.ReserveBytes / 4;

    public void Tick() => _recentBytes = _recentBytes * 3 / 4;

    /// <summary>Updates the values that other threads read.</summary>
    public void Publish()
    {
        // A follower serves requests before the leader's first report. Until then, it assumes that the others are like itself.
        var room = consensus.QuorumRoom ?? (consensus.ReportsHealth ? consensus.Room : long.MaxValue);
        Volatile.Write(ref _deletedBytesMax, Math.Clamp(room, 0, long.MaxValue / 2) + (options.ReserveBytes / 8));
        _isFull = consensus.QuorumRoom <= 0;
    }

    public bool Rejects(Command? command) => consensus.QuorumRoom <= 0 && AddsData(command);

    /// <summary>Whether the leader must wait for the next reports before it appends a command. If not, the command is counted.</summary>
    public bool Delays(Command? command, int bytes)
    {
        if (!AddsData(command))
            return command is { DeleteRange: not null } or { Txn: not null } or { LeaseRevoke: not null } && DelaysDeletes;
        if (Copies * Math.Max(_recentBytes, consensus.UncommittedBytes) > consensus.QuorumRoom)
            return true;

        _recentBytes += bytes + OverheadBytes;
        return false;
    }

    private static bool AddsData(Command? command) =>
        command is { Put: not null } or { LeaseGrant: not null } || (command?.Txn is { } txn && RequestShape.MayPut(txn));
}
