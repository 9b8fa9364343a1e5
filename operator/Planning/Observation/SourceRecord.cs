// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Operator.Planning.Observation;

/// <summary>Notes on the PVCs of a standby which cluster it follows, or has replaced. It outlives the RaftCluster.</summary>
/// <param name="Name">The source's RaftCluster, if the endpoints are those of one in the same namespace. Otherwise, it is empty.</param>
/// <param name="PromotedAt">Null while the standby follows.</param>
internal sealed record SourceRecord(string Name, ClusterId ClusterId, DateTimeOffset? PromotedAt = null, bool WasForced = false)
{
    /// <summary>The records of the clusters that the source has replaced, separated by commas.</summary>
    public string? Earlier { get; init; }

    public static SourceRecord? Parse(string? text) => text?.Split(',', 2) is [var own, .. var rest]
        && own.Split('/') is [var name, var id, var time, var kind] && Planning.ClusterId.Parse(id) is { } cluster
            ? new(name, cluster, ParseTime(time), kind == "forced") { Earlier = rest.FirstOrDefault() }
            : null;

    public static DateTimeOffset? ParseTime(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time : null;

    public static string Format(DateTimeOffset? time) => time?.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) is { } text
        ? $"{text}Z"
        : "";

    /// <summary>Returns a record for each cluster in whose place this one serves. A standby has none.</summary>
    public IEnumerable<SourceRecord> ListReplaced() => PromotedAt is null
        ? []
        : (Earlier?.Split(',') ?? []).Select(Parse).Append(this with { Earlier = null }).OfType<SourceRecord>()
            .Where(record => record.PromotedAt is not null);

    public override string ToString() =>
        $"{Name}/{ClusterId}/{Format(PromotedAt)}/{(WasForced ? "forced" : "")}{(Earlier is null ? "" : $",{Earlier}")}";
}

/// <summary>Notes on the PVCs of a promoted cluster that a cluster with the name of its source has taken over again.</summary>
internal sealed record ReplacementRecord(string Successor, DateTimeOffset At, bool WasForced)
{
    public static ReplacementRecord? Parse(string? text) =>
        text?.Split('/') is [var name, var time, var kind] && SourceRecord.ParseTime(time) is { } at
            ? new(name, at, kind == "forced")
            : null;

    public override string ToString() => $"{Successor}/{SourceRecord.Format(At)}/{(WasForced ? "forced" : "")}";
}

/// <summary>
/// A Secret without data or owner. It exists while the cluster is frozen, so it remains if a frozen source is deleted with its PVCs.
/// </summary>
/// <param name="ClusterUid">The RaftCluster that was frozen. Null in a record of release 0.7.0.</param>
internal sealed record FreezeRecord(string Uid, DateTimeOffset CreatedAt, string? ClusterUid);
