// SPDX-License-Identifier: Apache-2.0

using Raft.InMemory;
using Raft.Simulation.Disks;
using Raft.Storage.Log;
using Raft.World.Checks;

namespace Raft.Simulation.Members;

/// <summary>The disk of one member. It survives crashes, and it can be slow, fail, be full, or contain a flipped bit.</summary>
internal sealed class MemberDisk(ClusterUnderTest cluster, SimulatedMember member)
{
    public InMemoryDisk Content { get; private set; } = new();

    /// <summary>The time until which the disk is stalled. No new sync completes before then.</summary>
    public long StalledUntil { get; set; }

    /// <summary>The time that is added to every sync.</summary>
    public int ExtraSyncMs { get; set; }

    /// <summary>Whether a bit has been flipped. The member must detect the corruption and fail to start.</summary>
    public bool IsCorrupt { get; private set; }

    public bool HasDamagedSpare { get; private set; }

    /// <summary>Flips one bit in a spare segment. The member must neither stop nor pass the damage on.</summary>
    public void FlipSpareBit()
    {
        if (Content.List().Where(name => name.EndsWith(".spare", StringComparison.Ordinal)).ToList() is not { Count: > 0 } files)
            return;

        var name = member.Random.Pick(files);
        var bytes = Content[name];
        bytes[member.Random.Below(bytes.Length)] ^= (byte)(1 << member.Random.Below(8));
        Content[name] = bytes;
        HasDamagedSpare = true;
        cluster.Trace.Fault(member.Id, $"member {member.Id}: a bit of a spare segment flips");
    }

    /// <summary>Returns a random duration for the next sync, including any remaining stall.</summary>
    public int DrawSyncMs() =>
        member.Random.Below(cluster.SyncMilliseconds + 1) + ExtraSyncMs + (int)Math.Max(0, StalledUntil - cluster.Scheduler.Now);

    /// <summary>Flips one bit in the part of the log that was already durable before the last sync.</summary>
    public void FlipBit()
    {
        var files = Content.List().Where(name => name.EndsWith(".wal", StringComparison.Ordinal)).ToList();
        if (files is not [.., var last])
            return;
        var name = member.Random.Pick(files);
        var bytes = Content[name];
        var end = name == last ? (int)Content.LastSyncedOffset(name) : Array.FindLastIndex(bytes, value => value != 0) + 1;
        if (end <= 0)
            return;
        var bit = member.Random.Below(end * 8);
        bytes[bit / 8] ^= (byte)(1 << (bit % 8));
        Content[name] = bytes;
        IsCorrupt = true;
        cluster.Trace.Fault(member.Id, $"member {member.Id}: bit {bit} of {name} flips");
    }

    /// <summary>Runs an action that uses the disk. The member stops if it loses power during an operation or if the disk fails.</summary>
    public void Access(Action action)
    {
        Content.OnOperation = member.CrashIfDue;
        try
        {
            action();
        }
        catch (PowerLossException)
        {
            member.Crash("loses power during a disk operation");
        }
        catch (IOException error)
        {
            SafetyChecker.Verify(
                IsCorrupt || error is not (CorruptLogException or ForeignLogException),
                SafetyRule.DurableLog,
                $"member {member.Id} cannot read its log, although its disk is intact: {error.Message}",
                member.Id);
            member.Crash($"stops because of a disk error ({error.GetType().Name})");
            return;
        }

        SafetyChecker.Verify(
            !IsCorrupt, SafetyRule.CorruptionDetection, $"member {member.Id} has started with a log in which a bit is flipped", member.Id);
        Content.OnOperation = static () => { };
    }

    /// <summary>
    /// Simulates either a power failure, which can lose unsynced writes, or a process crash, which leaves them in the page cache.
    /// </summary>
    public void Crash()
    {
        Content.OnOperation = static () => { };
        Content = member.Random.Below(3) == 0 ? Content.Copy() : Content.Crash(member.Random.Below);
    }

    /// <summary>Clears all faults except corruption.</summary>
    public void Heal() => (StalledUntil, Content.OperationsUntilFailure, Content.CapacityBytes) = (0, int.MaxValue, long.MaxValue);
}
