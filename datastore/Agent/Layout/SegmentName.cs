// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.AgentApi;

namespace Raft.Agent.Layout;

/// <summary>The name of a segment. It contains the range of entries, so that a listing shows which entries are archived.</summary>
internal sealed record SegmentName(ClusterLocation Cluster, ulong Chain, ulong First, ulong Last, string Checksum)
{
    /// <summary>The part of the name before the checksum.</summary>
    public string Stem => $"{ObjectNames.GetChainPrefix(Cluster, Chain)}{First:D20}-{Last:D20}-";

    public static SegmentName? TryParse(string? name) =>
        name?.Split('/') is [var @namespace, var cluster, var clusterId, "log", var folder, var file] components
        && components.All(ObjectNames.IsComponent)
        && file.Split('-') is [var firstText, var lastText, var checksum]
        && (ParseIndex(folder), ParseIndex(firstText), ParseIndex(lastText)) is ({ } chain, { } first, { } last)
        && chain <= first && first <= last
            ? new SegmentName(new ClusterLocation(@namespace, cluster, clusterId), chain, first, last, checksum)
            : null;

    public static ulong? ParseIndex(string text) =>
        text.Length == 20 && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var index) && index > 0
            ? (ulong)index
            : null;

    public override string ToString() => Stem + Checksum;
}
