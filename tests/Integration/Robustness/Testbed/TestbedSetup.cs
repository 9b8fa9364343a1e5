// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;

namespace Raft.Robustness.Tests.Testbed;

/// <summary>The features of the cluster under test. Any twelve consecutive seeds select all combinations.</summary>
/// <param name="SkippedSyncs">A defect that the run must detect.</param>
internal sealed record TestbedSetup(int Seed, DataFolders SkippedSyncs = DataFolders.None)
{
    /// <summary>The memory limit that the kernel enforces for each member, or null.</summary>
    public long? MemoryBytes { get; init; }

    /// <summary>A folder for the members' data, or null for small volumes in memory, which would count against that limit.</summary>
    public string? DataFolder { get; init; }

    /// <summary>Whether the members leak with each connection, which a soak test must detect.</summary>
    public bool Leaks { get; init; }

    /// <summary>By default, even a briefly stopped member needs the spare log or a snapshot, depending on the leader.</summary>
    public IReadOnlyList<string> Flags { get; init; } = ["--snapshot-count=1000"];

    public bool HasTls => Seed % 3 > 0;

    /// <summary>Whether authentication is enabled. The clients' certificates name their users.</summary>
    public bool HasUsers => Seed % 3 == 2;

    public bool HasQuotas => Seed / 3 % 2 == 1;

    /// <summary>Whether the previous release forms the cluster. Two members keep running it until a fault replaces them.</summary>
    public bool HasPreviousRelease => Seed / 6 % 2 == 1;

    /// <summary>Returns a member's program, and the flags that depend on its release.</summary>
    public string[] FindServer(int member, bool isFounder) => isFounder && HasPreviousRelease
        ? [ToolCache.GetPath("releases/previous/Server/Raft.Server", "tests/build-releases.sh previous")]
        : [ServerProgram.Raft.Path, $"--log-retention={(member % 2 == 0 ? "0" : "1h")}"];

    public override string ToString() =>
        $"seed {Seed} ({(HasTls ? "TLS" : "no TLS")}{(HasUsers ? ", users" : "")}{(HasQuotas ? ", quotas" : "")}"
        + $"{(HasPreviousRelease ? ", members of the previous release" : "")}"
        + $"{(SkippedSyncs == DataFolders.None ? "" : $", syncs skipped: {SkippedSyncs}")})";
}
