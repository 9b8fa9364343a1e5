// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.World;

/// <summary>A simulated disk that holds a member's durable state. The caller decides when a write completes.</summary>
internal sealed class CoreDisk
{
    public HardState HardState { get; set; }

    public MemberLog Log { get; } = new();

    /// <summary>The configuration at the base of the log.</summary>
    public Configuration BaseConfiguration { get; set; } = Configuration.Empty;

    public RecoveredState Recover() => new(HardState, Log.Base, [.. Log.Entries], Log.Base.Index, BaseConfiguration);

    public void Write(Output output)
    {
        if (output.HardState is { } state)
            HardState = state;
        if (output.InstallSnapshot is { } snapshot)
        {
            Log.Reset(snapshot.Last, []);
            BaseConfiguration = snapshot.Configuration;
        }

        foreach (var entry in output.Entries)
            Log.Write(entry);
    }
}
