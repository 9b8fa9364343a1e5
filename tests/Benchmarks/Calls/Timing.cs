// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Calls;

/// <summary>Identifies a row of the report.</summary>
/// <param name="DoesEtcdWait">Whether etcd mostly waits for a timer.</param>
internal sealed record RowName(string Interface, string Title, bool DoesEtcdWait = false)
{
    public override string ToString() => $"{Interface}: {Title}";
}

/// <summary>The time of one row for one server in one round.</summary>
internal sealed record Timing(RowName Row, double Milliseconds);
