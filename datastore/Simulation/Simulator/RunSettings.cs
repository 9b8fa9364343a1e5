// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;
using Raft.Serving.Watching;
using Raft.World;

namespace Raft.Simulation;

/// <summary>
/// The settings of a run. Each seed selects a different combination and intensity of faults (swarm testing, Groce et al., 2012), because a
/// fault that always occurs can mask other defects. Chances are in units of 1/10,000, and times are in simulated milliseconds.
/// </summary>
internal sealed record RunSettings
{
    public required int Voters { get; init; }

    public required int DurationMilliseconds { get; init; }

    public required int LossChance { get; init; }

    public required int DuplicationChance { get; init; }

    public required int DelayMilliseconds { get; init; }

    /// <summary>Whether messages on a link can be reordered. If false, each link is FIFO.</summary>
    public required bool Reorders { get; init; }

    public required int SyncMilliseconds { get; init; }

    /// <summary>The log segment size. Small segments cause frequent rollovers.</summary>
    public required int SegmentBytes { get; init; }

    /// <summary>Whether log segments are prepared in advance.</summary>
    public required bool ZeroAhead { get; init; }

    /// <summary>Chance, every 100 ms, that a member loses power within its next few steps.</summary>
    public required int CrashChance { get; init; }

    /// <summary>Chance, every 100 ms, that a stopped member starts.</summary>
    public required int RestartChance { get; init; }

    /// <summary>Chance, every 100 ms, that a member is suspended.</summary>
    public required int PauseChance { get; init; }

    /// <summary>
    /// Chance, every 100 ms, that a leader is suspended and isolated until well after its peers have elected a new leader.
    /// </summary>
    public required int SuspendedLeaderChance { get; init; }

    /// <summary>
    /// Chance that a client or a lease holder stays connected to a leader as long as that leader responds. Such a client mostly reads, and
    /// such a lease holder renews its lease at short intervals.
    /// </summary>
    public required int StickyChance { get; init; }

    /// <summary>
    /// Chance that the sender of a snapshot abandons the transfer while it is in progress, so that a later snapshot can overtake
    /// it.
    /// </summary>
    public required int AbandonedSnapshotChance { get; init; }

    /// <summary>Chance, every 100 ms, that a member's disk stalls, fails or fills up.</summary>
    public required int DiskFaultChance { get; init; }

    /// <summary>Chance, at each restart, that a bit of the log has flipped.</summary>
    public required int BitFlipChance { get; init; }

    /// <summary>Chance, every 100 ms, that a member's wall clock jumps.</summary>
    public required int ClockJumpChance { get; init; }

    /// <summary>Chance, every 100 ms, that a member receives a false report that another member refuses connections.</summary>
    public required int FalseRefusedConnectionChance { get; init; }

    public required int PartitionChance { get; init; }

    /// <summary>Chance, with each new partition, that the messages on a link are delayed.</summary>
    public required int ClogChance { get; init; }

    public required int ChangeChance { get; init; }

    public required int TransferChance { get; init; }

    /// <summary>The number of applied entries between state flushes.</summary>
    public required int SnapshotEntries { get; init; }

    /// <summary>The number of entries that the log keeps for lagging followers.</summary>
    public required int CatchUpEntries { get; init; }

    public required int Clients { get; init; }

    /// <summary>Chance that a request is a linearizable read.</summary>
    public required int ReadChance { get; init; }

    /// <summary>Chance that a client connects to a leader instead of keeping its connection.</summary>
    public required int PrefersLeaderChance { get; init; }

    /// <summary>Maximum time that a client waits after a response before it sends its next request.</summary>
    public required int ThinkMilliseconds { get; init; }

    public required int AppendsInFlightMax { get; init; }

    public required int AppendBytesMax { get; init; }

    public required int CommittedBytesMax { get; init; }

    /// <summary>
    /// Maximum number of keys that a command may access within an iteration of the event loop. Commands that access more keys run in the
    /// background and take simulated time.
    /// </summary>
    public required int KeysPerIterationMax { get; init; }

    public required int Watchers { get; init; }

    public required int LeaseHolders { get; init; }

    /// <summary>Maximum number of leases that a leader revokes in one second.</summary>
    public required int LeasesRevokedPerSecond { get; init; }

    /// <summary>Limits for pending events. With small limits, watchers often become unsynced.</summary>
    public required WatchLimits Watching { get; init; }

    /// <summary>Whether the initial members start with different software versions.</summary>
    public required bool MixesVersions { get; init; }

    /// <summary>The free space that the spare log may use, or null if the members have no spare log.</summary>
    public required long? SlackBytes { get; init; }

    public required int LogRetentionMilliseconds { get; init; }

    /// <summary>Chance that the store stalls a write, which then runs in the background.</summary>
    public required int StallChance { get; init; }

    public required int AppendBytesInFlightMax { get; init; }

    /// <summary>The time that every snapshot transfer takes, during which other messages pass it.</summary>
    public int TransferMilliseconds { get; init; }

    /// <summary>The time after which a request to another member fails without a response.</summary>
    public int CallTimeoutMilliseconds { get; init; } = 3_000;

    /// <summary>Whether requests for a read index and renewals are steered to leaders that have been replaced.</summary>
    public bool HasStaleLeaders { get; init; }

    public StoreSizes StoreSizes { get; init; } = StoreSizes.Default;

    public int ListPartBytes { get; init; } = ListPart.BytesMax;

    /// <summary>The size of the applied entries after which the state is flushed, even if they are few.</summary>
    public long SnapshotBytes { get; init; } = 16L * 1024 * 1024;

    /// <summary>The number of keys in the first batch of a holder's revocation, or 0 to delete all at once.</summary>
    public uint RevocationKeys { get; init; }

    /// <summary>Returns these settings with some sizes so small that the few keys of a run cross them.</summary>
    public RunSettings WithSmallSizes(SeededRandom random)
    {
        int Shrink(int usual, int least, int most) => random.Below(3) == 0 ? usual : random.Between(least, most);
        return this with
        {
            StoreSizes = StoreSizes with
            {
                BatchBytes = Shrink(StoreSizes.BatchBytes, 1, 2_000),
                SingleDeletesMax = Shrink(StoreSizes.SingleDeletesMax, 0, 2),
                LookupsPerSeek = Shrink(StoreSizes.LookupsPerSeek, 0, 2),
                GarbageBytes = Shrink(StoreSizes.GarbageBytes, 1, 500),
                SweepRunLength = Shrink(StoreSizes.SweepRunLength, 1, 5),
                CompactionStepBytes = Shrink(StoreSizes.CompactionStepBytes, 1, 100),
                ScannedKeysMax = Shrink(StoreSizes.ScannedKeysMax, 0, 2),
                RunKeys = Shrink(StoreSizes.RunKeys, 1, 3),
                RefinementKeys = Shrink(StoreSizes.RefinementKeys, 1, 5),
                ChangesPerLookup = Shrink(StoreSizes.ChangesPerLookup, 0, 2),
                FoundBytesMax = Shrink(StoreSizes.FoundBytesMax, 1, 100),
            },
            Watching = Watching with { MatchesMax = Shrink(Watching.MatchesMax, 1, 4) },
            SnapshotBytes = random.Pick([5_000, SnapshotBytes, SnapshotBytes]),
            RevocationKeys = (uint)random.Below(3),
            ListPartBytes = random.Pick([1, 60, 600, ListPartBytes]),
        };
    }

    /// <summary>Returns these settings with a reliable network, fast disks, and members that never stop.</summary>
    public RunSettings WithoutFaults() => this with
    {
        LossChance = 0,
        DuplicationChance = 0,
        DelayMilliseconds = 2,
        SyncMilliseconds = 2,
        CrashChance = 0,
        PauseChance = 0,
        SuspendedLeaderChance = 0,
        AbandonedSnapshotChance = 0,
        DiskFaultChance = 0,
        BitFlipChance = 0,
        ClockJumpChance = 0,
        FalseRefusedConnectionChance = 0,
        PartitionChance = 0,
        TransferChance = 0,
        MixesVersions = false,
    };

    /// <summary>Returns these settings with many planned transfers. Amid other faults, few leases would live to see one.</summary>
    public RunSettings WithFrequentTransfers() =>
        WithoutFaults() with { Voters = 3, ChangeChance = 0, TransferChance = 1_000, LeaseHolders = 6 };

    /// <summary>Returns these settings for the <c>StaleLeaderNemesis</c>. Other faults would disturb its timing.</summary>
    public RunSettings WithStaleLeaders(SeededRandom random) => WithoutFaults() with
    {
        Voters = random.Pick([3, 3, 5]),
        ChangeChance = 200,
        TransferChance = 200,
        LeaseHolders = 6,
        HasStaleLeaders = true,
    };

    public static RunSettings Draw(SeededRandom random)
    {
        int OftenZero(int most) => random.Below(3) == 0 ? 0 : random.Between(1, most);
        var suspendsLeaders = random.Below(4) == 0;
        var abandonsSnapshots = random.Below(3) == 0;

        // Reduce other faults in runs that suspend leaders. Otherwise, no member would lead long enough to be suspended.
        int Reduced(int most) => OftenZero(suspendsLeaders ? most / 10 : most);
        return new RunSettings
        {
            Voters = suspendsLeaders ? random.Pick([3, 3, 5]) : random.Pick([1, 2, 3, 3, 3, 4, 5, 5]),
            DurationMilliseconds = random.Between(10_000, 40_000),
            LossChance = Reduced(2_000),
            DuplicationChance = OftenZero(1_000),
            DelayMilliseconds = random.Pick([2, 10, 50, 150]),
            Reorders = random.Below(2) == 0,
            SyncMilliseconds = random.Pick([0, 2, 10, 100, 400]),
            SegmentBytes = random.Pick([4_096, 8_192, 32_768]),
            ZeroAhead = random.Below(4) == 0,
            CrashChance = Reduced(400),
            RestartChance = random.Pick([200, 1_000, 5_000]),
            PauseChance = Reduced(100),
            SuspendedLeaderChance = suspendsLeaders ? random.Between(200, 1_000) : 0,
            StickyChance = suspendsLeaders ? 7_000 : 0,
            AbandonedSnapshotChance = abandonsSnapshots ? random.Between(2_000, 8_000) : 0,
            DiskFaultChance = Reduced(60),
            BitFlipChance = OftenZero(2_000),
            ClockJumpChance = OftenZero(100),
            FalseRefusedConnectionChance = OftenZero(500),
            PartitionChance = Reduced(800),
            ClogChance = OftenZero(5_000),
            ChangeChance = OftenZero(1_500),
            TransferChance = OftenZero(300),
            SnapshotEntries = random.Pick([3, 20, 200]),
            CatchUpEntries = random.Pick([0, 5, 50]),
            Clients = random.Between(1, 6),
            ReadChance = random.Pick([1_000, 3_000, 7_000]),
            PrefersLeaderChance = random.Pick([0, 2_000, 9_000]),
            ThinkMilliseconds = random.Pick([5, 50, 300]),
            AppendsInFlightMax = random.Pick([1, 3, 64]),
            AppendBytesMax = random.Pick([1, 100, 100_000]),
            CommittedBytesMax = random.Pick([1, 200, 100_000]),
            KeysPerIterationMax = random.Pick([0, 1, 256]),
            Watchers = OftenZero(4),
            LeaseHolders = suspendsLeaders ? random.Between(1, 3) : OftenZero(3),
            LeasesRevokedPerSecond = random.Pick([10, 2_000]),
            Watching = new WatchLimits
            {
                ChannelBytesMax = random.Pick([100, 1_000, 1_000_000]),
                MessageBytesMax = random.Pick([50, 500, 500_000]),
                PublishedBytesMax = random.Pick([200, 5_000, 5_000_000]),
                CatchUpChangesMax = random.Pick([1, 10, 1_000]),
            },
            MixesVersions = random.Below(3) == 0,
            SlackBytes = random.Pick<long?>([null, 0, 30_000, 1_000_000]),
            LogRetentionMilliseconds = random.Pick([0, 3_000, 60_000]),
            StallChance = random.Pick([0, 0, 500]),
            AppendBytesInFlightMax = random.Pick([500, 1_000_000, 1_000_000]),
        };
    }
}
