// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Google.Protobuf;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.Protocol.Etcd;
using Raft.Serving;

namespace Raft.Node.Membership;

/// <summary>
/// The names and URLs of the members. The consensus core knows only their IDs. The directory is part of the replicated state, so
/// only applied entries change it.
/// </summary>
internal sealed class MemberDirectory
{
    public static ReadOnlySpan<byte> MembersKey => "members"u8;

    private static ReadOnlySpan<byte> RemovedKey => "removed"u8;

    public ImmutableSortedDictionary<ulong, Member> Members
    {
        get;
        private set
        {
            field = value;
            List = [.. value.Values];
        }
    }

    = ImmutableSortedDictionary<ulong, Member>.Empty;

    /// <summary>The IDs of removed members. They are kept so that removed members can be rejected and their IDs are never reused.</summary>
    public ImmutableHashSet<ulong> Removed { get; private set; } = [];

    /// <summary>The members, ordered by ID.</summary>
    public IReadOnlyList<Member> List { get; private set; } = [];

    public IReadOnlyDictionary<MemberId, IReadOnlyList<string>> PeerUrls =>
        Members.ToDictionary(member => new MemberId(member.Key), member => (IReadOnlyList<string>)[.. member.Value.PeerURLs]);

    public static IEnumerable<Member> Read(StoreView view) =>
        view.GetNodeValue(MembersKey) is { } bytes ? MemberListResponse.Parser.ParseFrom(bytes).Members : [];

    public void Load(ConcurrentStore store)
    {
        using var view = store.OpenView();
        Set(Read(view));
        Removed = view.GetNodeValue(RemovedKey) is { } removed
            ? [.. Encoding.ASCII.GetString(removed).Split(',', StringSplitOptions.RemoveEmptyEntries).Select(ParseId)]
            : [];
    }

    public void Write(StoreTransaction transaction)
    {
        transaction.PutNodeValue(MembersKey, new MemberListResponse { Members = { Members.Values } }.ToByteArray());
        transaction.PutNodeValue(RemovedKey, Encoding.ASCII.GetBytes(string.Join(',', Removed.Order().Select(FormatId))));
    }

    /// <summary>Sets the initial members of a new cluster.</summary>
    public void Set(IEnumerable<Member> members) =>
        Members = members.ToImmutableSortedDictionary(member => member.ID, member => member);

    /// <param name="description">The name and URLs of an added member.</param>
    public void Apply(ConfigurationChange change, Member description)
    {
        var id = change.Member.Value;
        switch (change.Kind)
        {
            case ConfigurationChangeKind.AddLearner or ConfigurationChangeKind.AddVoter:
                var added = description.Clone();
                added.ID = id;
                added.IsLearner = change.Kind == ConfigurationChangeKind.AddLearner;
                Members = Members.SetItem(id, added);
                break;
            case ConfigurationChangeKind.PromoteLearner:
                Update(id, static member => member.IsLearner = false);
                break;
            case ConfigurationChangeKind.RemoveMember:
                Members = Members.Remove(id);
                Removed = Removed.Add(id);
                break;
        }
    }

    /// <summary>Updates a member's attributes. Does nothing if the member has been removed.</summary>
    public void Update(ulong id, Action<Member> change)
    {
        if (!Members.TryGetValue(id, out var member))
            return;
        var changed = member.Clone(); // readers may still reference the previous instance
        change(changed);
        Members = Members.SetItem(id, changed);
    }

    private static string FormatId(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    private static ulong ParseId(string text) => ulong.Parse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
