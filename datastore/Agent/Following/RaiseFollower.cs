// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Agent.Following;

/// <summary>Lets a standby skip the revisions that its source has skipped in a raise.</summary>
internal sealed class RaiseFollower(SourceCluster source, StandbyCluster standby)
{
    /// <summary>Call this if the source lacks the standby's next revision.</summary>
    /// <returns>The standby's new status, or null if it has missed writes, or cannot skip.</returns>
    public async Task<StandbyStatus?> TrySkipAsync(StandbyStatus status, CancellationToken stop)
    {
        var from = status.Header.Revision;
        if (status.State.StagedChanges > 0)
            return null;
        if ((await source.ReadAsync(status, stop)).Own?.CompactedRevision is not { } to || to <= from)
            return null;
        if (!await HasSameKeysAsync(from, to, stop))
            return null;
        await RequireSameVersionsAsync(from, to, stop);
        return await standby.ChangeAsync(status, new() { Skip = new() { From = from, To = to } }, stop);
    }

    /// <summary>Within one history, a source without a later key has a subset of the standby's keys.</summary>
    private async Task<bool> HasSameKeysAsync(long own, long ofSource, CancellationToken stop)
    {
        var (first, end) = KeyInterval.All;
        var all = new RangeRequest { Key = first, RangeEnd = end, Serializable = true, CountOnly = true, Revision = own };
        var later = new RangeRequest { Key = first, RangeEnd = end, Revision = ofSource, MinModRevision = own + 1, KeysOnly = true };
        later.Limit = 1;
        var found = await source.Members.CallAsync(member => new KV.KVClient(member).RangeAsync(later, StandbyCluster.Options(stop)));
        return found.Kvs.Count == 0 && found.Count == (await standby.RangeAsync(all, stop)).Count;
    }

    /// <summary>The jump of a restore looks like a raise, and a source of release 0.9.0 does not name its history.</summary>
    private async Task RequireSameVersionsAsync(long own, long ofSource, CancellationToken stop)
    {
        var wanted = ReadKeys(ofSource, page =>
            source.Members.CallAsync(member => new KV.KVClient(member).RangeAsync(page, StandbyCluster.Options(stop))));
        var existing = ReadKeys(own, page => standby.RangeAsync(page, stop));
        if (await KeyComparison.AlignAsync(wanted, existing).AnyAsync(static key => !Equals(key.Wanted, key.Existing), stop))
            throw StallException.Diverged($"the source has jumped to revision {ofSource} with other keys, so it was restored");
    }

    private static IAsyncEnumerable<Pair> ReadKeys(long revision, Func<RangeRequest, Task<RangeResponse>> readAsync)
    {
        var (first, end) = KeyInterval.All;
        var all = new RangeRequest { Key = first, RangeEnd = end, Revision = revision, KeysOnly = true, Serializable = true };
        return RangePager.ReadAsync(all, readAsync).SelectMany(static page => page.Kvs);
    }
}
