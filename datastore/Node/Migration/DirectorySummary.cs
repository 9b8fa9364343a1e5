// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node.Applying;
using Raft.Node.Membership;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Node.Migration;

/// <summary>Describes a store and a log for the check before a migration, which must not change them.</summary>
/// <param name="Members">The members in the store, and those that the log adds. Some of them may have been removed since.</param>
/// <param name="IsUnused">Whether nothing has been added to the initial state, as after a restore.</param>
public sealed record DirectorySummary(IReadOnlyList<Member> Members, bool IsUnused)
{
    /// <param name="readStored">Returns the value of a key of the ordered store, or null.</param>
    /// <param name="readLog">Returns the entries after the given one.</param>
    public static DirectorySummary Read(Func<byte[], byte[]?> readStored, Func<EntryId, IReadOnlyList<LogEntry>> readLog)
    {
        var record = readStored(StoreView.KeyOfNodeValue(AppliedRecord.Key));
        var applied = record is null ? AppliedRecord.None : AppliedRecord.Decode(record);
        var stored = MemberListResponse.Parser.ParseFrom(readStored(StoreView.KeyOfNodeValue(MemberDirectory.MembersKey)) ?? []);
        var entries = readLog(applied.Last);
        var added = entries
            .Where(static entry => entry.Kind == EntryKind.ConfigurationChange)
            .Select(static entry => MemberChange.Parser.ParseFrom(ConfigurationChange.Decode(entry.Data).Context.Span).Member)
            .OfType<Member>();
        return new([.. stored.Members, .. added], IsUnused: applied.Last == InitialState.Origin && entries.Count == 0);
    }
}
