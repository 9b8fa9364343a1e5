// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Reports;

/// <summary>A row of the table in the repository's README.</summary>
/// <param name="Ratio">This server's time, divided by etcd's. Null if etcd lacks the row.</param>
internal sealed record Headline(string Title, double? Ratio);
