// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Loads;

namespace Raft.Benchmarks.Zones;

/// <summary>A workload in three zones, with the round trips and syncs that each request must wait for, one after the other.</summary>
internal sealed record ZoneLoad(Load Load, int RoundTrips, int Syncs)
{
    public const int ManyClients = 32;

    private const string Prefix = "zones-";

    /// <summary>The workloads of <c>make compare</c>. An additional round trip or sync would show in one of them.</summary>
    private static readonly string[] ComparedNames =
    [
        "get-1-followers", "get-32-followers", "renew-1-followers", "put-1-leader", "put-32-followers", "lock-1-leader",
        "watch-32-followers",
    ];

    /// <summary>
    /// A read or a renewal needs one round trip, which shows that the leader still has a quorum. A write needs a sync on a follower too.
    /// A follower must also send a write to the leader, and hear that it is committed.
    /// </summary>
    public static IReadOnlyList<ZoneLoad> All { get; } =
    [
        .. Vary(LoadList.Gets, writes: 0), Place(LoadList.Gets(ManyClients), Target.All, writes: 0),
        .. Vary(LoadList.Renewals, writes: 0), .. Vary(LoadList.Puts, writes: 1),
        .. Vary(LoadList.Transactions, writes: 1), .. Vary(LoadList.Locks, writes: 2),
        .. Vary(static watchers => LoadList.Events(watchers) with { Title = "from a put to its event" }, writes: 1),
    ];

    public static IEnumerable<ZoneLoad> Compared => All.Where(static one => ComparedNames.Contains(one.Load.Name[Prefix.Length..]));

    public double LimitMs => ((RoundTrips * ThreeZones.RoundTrip) + (Syncs * ThreeZones.Sync)).TotalMilliseconds;

    /// <param name="names">Names, or prefixes ending in a dash. Null selects all workloads.</param>
    public bool IsSelected(string[]? names) => names is null || names.Any(name => LoadList.IsSelected(Load.Name, name));

    private static IEnumerable<ZoneLoad> Vary(Func<int, Load> create, int writes) =>
        from clients in (int[])[1, ManyClients]
        from target in (Target[])[Target.Leader, Target.Followers]
        select Place(create(clients), target, writes);

    private static ZoneLoad Place(Load load, Target target, int writes)
    {
        var roundTrips = writes == 0 ? 1 : writes * (target == Target.Leader ? 1 : 2);
        return new(load with { Name = $"{Prefix}{load.Name}-{target}".ToLowerInvariant(), Target = target }, roundTrips, writes);
    }
}
