// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.Layout;

/// <summary>A member's <see cref="HistoryRecord"/>, as manifests and heads store it.</summary>
/// <param name="Id">The hexadecimal identity, or null if the history has none.</param>
/// <param name="BeganAt">Null if the cluster was created empty.</param>
internal sealed record HistoryDescription(string? Id, DateTimeOffset? BeganAt, bool BeganEmpty, IReadOnlyList<Ancestor> Ancestors)
{
    public static HistoryDescription? From(HistoryRecord? record) => record is null
        ? null
        : new(FormatId(record.Id), ToTime(record.BeganUnixMs), record.BeganEmpty, [.. record.Ancestors.Select(Ancestor.From)]);

    /// <summary>Whether the identities prove that the histories differ. A missing one proves nothing.</summary>
    public static bool Differ(string? first, string? second) => first is not null && second is not null && first != second;

    public static string? FormatId(ulong id) => id == 0 ? null : id.ToString("x", CultureInfo.InvariantCulture);

    public static DateTimeOffset? ToTime(long unixMs) => unixMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(unixMs) : null;
}

/// <summary>An earlier history that the data has come through.</summary>
/// <param name="Location">Its folder, if the data was read from a store.</param>
/// <param name="ForkIndex">The last entry of its log that the next history has taken over.</param>
internal sealed record Ancestor(string? ClusterId, string? Id, DateTimeOffset? BeganAt, string? Location, ulong ForkIndex)
{
    /// <summary>The time of the last command up to that entry, if the data has times.</summary>
    public DateTimeOffset? ForkAt { get; init; }

    public static Ancestor From(HistoryAncestor record) => new(
        HistoryDescription.FormatId(record.ClusterId),
        HistoryDescription.FormatId(record.Id),
        HistoryDescription.ToTime(record.BeganUnixMs),
        record.Location is "" ? null : record.Location,
        record.Fork?.LogIndex ?? 0)
    {
        ForkAt = HistoryDescription.ToTime(record.Fork?.ClockUnixMs ?? 0),
    };

    /// <param name="id">The identity in the folder.</param>
    public bool MayBeIn(ClusterLocation folder, string? id) => Location is null
        ? ClusterId == folder.GetIdOfMembers() && !HistoryDescription.Differ(Id, id)
        : Location == $"{folder}";
}
