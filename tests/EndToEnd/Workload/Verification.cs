// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.EndToEnd.Tests.Environment;
using Raft.Protocol.Etcd;

namespace Raft.EndToEnd.Tests.Workload;

/// <summary>Checks that every member has all acknowledged writes, and that all members have identical data.</summary>
internal static class Verification
{
    private const int PageSize = 4000;
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(60);
    private static readonly ByteString First = ByteString.CopyFromUtf8("load/");
    private static readonly ByteString PastLast = ByteString.CopyFromUtf8("load0");

    /// <summary>Compares the local data of each member with the acknowledged writes. No client may write at the same time.</summary>
    /// <returns>The number of writes that are missing on a member, and descriptions of the first few.</returns>
    public static async Task<(int Lost, IReadOnlyList<string> Examples)> CompareAsync(
        IReadOnlyList<MemberConnection> members, IReadOnlyDictionary<string, string> acknowledged, long revision)
    {
        var examples = new List<string>();
        var lost = new HashSet<string>();
        foreach (var member in members)
        {
            await WaitForRevisionAsync(member, revision);
            var held = await ReadAllAsync(member);
            foreach (var (key, value) in acknowledged)
            {
                if (held.TryGetValue(key, out var found) && found == value)
                    continue;
                lost.Add(key);
                if (examples.Count < 10)
                    examples.Add($"{member.Name} has the value {found ?? "(none)"} for {key}, but {value} was acknowledged");
            }
        }

        return (lost.Count, examples);
    }

    /// <summary>
    /// Compares the hashes of all members at a revision. Returns null if they are equal, otherwise the hash of each member.
    /// </summary>
    public static async Task<string?> HashDifferenceAsync(IReadOnlyList<MemberConnection> members, long revision)
    {
        var hashes = new List<string>();
        foreach (var member in members)
        {
            var hash = await member.Maintenance.HashKVAsync(new HashKVRequest { Revision = revision });
            hashes.Add($"{hash.Hash:x8} compacted at {hash.CompactRevision}");
        }

        return hashes.Distinct().Count() <= 1 ? null : string.Join(", ", members.Zip(hashes, (member, hash) => $"{member.Name}: {hash}"));
    }

    private static Task WaitForRevisionAsync(MemberConnection member, long revision) =>
        Until.NoProblemAsync($"{member.Name} at revision {revision}", CatchUpTimeout, async stop =>
        {
            var one = new RangeRequest { Key = First, Serializable = true };
            var response = await member.KeyValue.RangeAsync(one, cancellationToken: stop);
            return response.Header.Revision >= revision ? null : $"the revision is {response.Header.Revision}";
        });

    private static async Task<Dictionary<string, string>> ReadAllAsync(MemberConnection member)
    {
        var held = new Dictionary<string, string>();
        for (var from = First; ;)
        {
            var page = await member.KeyValue.RangeAsync(
                new RangeRequest { Key = from, RangeEnd = PastLast, Limit = PageSize, Serializable = true },
                deadline: DateTime.UtcNow.AddSeconds(30));
            foreach (var pair in page.Kvs)
                held[pair.Key.ToStringUtf8()] = pair.Value.ToStringUtf8();
            if (!page.More)
                return held;
            from = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
        }
    }
}
