// SPDX-License-Identifier: Apache-2.0

using Raft.InMemory;
using Raft.KeyValue;
using Raft.KeyValue.Tenants;
using Raft.World.Checks;

namespace Raft.Simulation.Checks;

/// <summary>
/// A hash of the replicated state: the data that clients can read, the configuration, quotas and client sessions. The progress of
/// compaction is excluded, because it differs between members.
/// </summary>
internal static class StateHash
{
    private static ReadOnlySpan<byte> LocalProgressOrVersions => "kHimdVct"u8;

    public static ulong Of(InMemoryOrderedStore content)
    {
        using var view = new KeyValueStore(content).OpenView();
        CheckQuotas(view);
        var hash = (ulong)view.Revision;
        hash = Fnv.Mix(hash, view.HashKv(0).Response!.Hash);
        foreach (var (key, value) in content.Content)
        {
            if (LocalProgressOrVersions.Contains(key[0]))
                continue;
            hash = Fnv.Mix(Fnv.Mix(hash, key), value);
        }

        return hash;
    }

    private static void CheckQuotas(StoreView view)
    {
        foreach (var status in view.Quotas())
        {
            var (first, end) = Prefixes.RangeOf(status.Quota.Prefix);
            var pairs = view.Range(new() { Key = first, RangeEnd = end }).Response!.Kvs;
            var scanned = ((long)pairs.Count, pairs.Sum(static pair => (long)pair.Key.Length + pair.Value.Length));
            SafetyChecker.Verify(
                scanned == (status.Keys, status.Bytes), SafetyRule.StateMachineSafety, $"a scan finds {scanned} for the quota {status}");
        }
    }
}
