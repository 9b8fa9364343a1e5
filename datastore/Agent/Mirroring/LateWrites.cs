// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;

namespace Raft.Agent.Mirroring;

/// <summary>Notices the writes that reach the source during a cutover, although its applications should have been stopped.</summary>
internal sealed class LateWrites(LeaseCopy leases, TimeProvider time)
{
    /// <summary>After this long without a write, the writers count as stopped. Leader elections write more often.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(5);

    private long? _latestAt;

    public long Count { get; private set; }

    public bool HaveStopped => _latestAt is not { } latestAt || time.GetElapsedTime(latestAt) > QuietTime;

    public void Add(Event change)
    {
        // The leases of the stopped applications expire, which shows no writer.
        var mayBeExpiry = change.Type == Event.Types.EventType.Delete && leases.HasLease(change.Kv.Key);
        leases.SetKey(change.Kv);
        if (mayBeExpiry)
            return;
        Count++;
        _latestAt = time.GetTimestamp();
    }
}
