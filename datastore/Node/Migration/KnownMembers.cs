// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node.Applying;
using Raft.Node.Membership;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Node.Migration;

/// <summary>Finds the members in a store and a log that must not be changed yet.</summary>
public static class KnownMembers
{
    /// <summary>Returns the members in the store, and those that the log adds. Some of them may have been removed since.</summary>
    /// <param name="readStored">Returns the value of a key of the ordered store, or null.</param>
    /// <param name="readLog">Returns the entries after the given one.</param>
    public static IReadOnlyList<Member> Read(Func<byte[], byte[]?> readStored, Func<EntryId, IEnumerable<LogEntry>> readLog)
    {
        var record = readStored(StoreView.KeyOfNodeValue(AppliedRecord.Key));
        var applied = record is null ? AppliedRecord.None : AppliedRecord.Decode(record);
        var stored = MemberListResponse.Parser.ParseFrom(readStored(StoreView.KeyOfNodeValue(MemberDirectory.MembersKey)) ?? []);
        var added = readLog(applied.Last)
            .Where(static entry => entry.Kind == EntryKind.ConfigurationChange)
            .Select(static entry => MemberChange.Parser.ParseFrom(ConfigurationChange.Decode(entry.Data).Context.Span).Member)
            .OfType<Member>();
        return [.. stored.Members, .. added];
    }
}
