// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Node.Leadership;

/// <summary>
/// Decides when the leader sends a new commit index to its followers. The next append request carries the index at no extra cost. A
/// separate update costs a request and a response per follower, which accounts for half of all messages when a single client is writing.
/// Under frequent writes, the leader therefore waits up to about two milliseconds for the next append request. Otherwise it sends the
/// commit index immediately, as etcd does.
/// </summary>
/// <param name="wake">Called when batching starts, because the event loop's thread must then wake up more often.</param>
internal sealed class CommitBatching(ConsensusModule consensus, Action wake)
{
    /// <summary>The number of writes per tick above which commit-index updates are deferred.</summary>
    private const int FrequentWrites = 20;

    private int _writesInTick;
    private bool _isActive;
    private bool _mustSend;
    private LogIndex _lastCommit;

    /// <summary>Whether commit-index updates are deferred. Safe to read from any thread.</summary>
    public bool IsActive => Volatile.Read(ref _isActive);

    public void CountWrite() => _writesInTick++;

    /// <summary>Forces the next update to be sent immediately, because a follower's client is waiting for it.</summary>
    public void SendNow() => _mustSend = true;

    /// <summary>
    /// Forces the deferred update to be sent if the commit index has not advanced since the last call. Called about once per millisecond.
    /// </summary>
    public void Poll()
    {
        _mustSend |= consensus.Commit == _lastCommit;
        _lastCommit = consensus.Commit;
    }

    /// <summary>Enables or disables batching based on the number of writes since the last tick. Called on every tick.</summary>
    public void MeasureWriteRate()
    {
        Volatile.Write(ref _isActive, HasFrequentWrites);
        _writesInTick = 0;
    }

    /// <summary>Sets whether the consensus core defers commit-index updates. Called before each output is taken.</summary>
    public void Update()
    {
        if (!_isActive && HasFrequentWrites)
        {
            Volatile.Write(ref _isActive, true);
            wake();
        }

        consensus.DefersCommitUpdates = _isActive && !_mustSend;
        _mustSend = false;
    }

    private bool HasFrequentWrites => _writesInTick > FrequentWrites && consensus.Role == Role.Leader;
}
