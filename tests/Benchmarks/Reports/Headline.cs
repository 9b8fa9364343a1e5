// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Reports;

/// <summary>A row of the table in the repository's README.</summary>
internal sealed record Headline(string Title, Series Raft, Series Etcd, bool IsHigherBetter)
{
    /// <summary>How many times better this server is than etcd, by the two medians.</summary>
    public double? Lead => Raft.LeadOver(Etcd, IsHigherBetter);

    public static Headline Of(string title, Func<string, Series> ofServer, bool isHigherBetter = false) =>
        new(title, ofServer(ServerKind.Raft), ofServer(ServerKind.Etcd), isHigherBetter);
}
