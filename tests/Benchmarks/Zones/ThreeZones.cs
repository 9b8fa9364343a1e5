// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Servers;
using Raft.Processes;

namespace Raft.Benchmarks.Zones;

/// <summary>Gives members the delays of three zones with network disks. Clients are in the zone of the member that they call.</summary>
internal sealed class ThreeZones : IDisposable
{
    public static readonly TimeSpan Sync = TimeSpan.FromMilliseconds(3), RoundTrip = TimeSpan.FromMilliseconds(2);

    private readonly List<ZoneRelay> _relays = [];

    /// <summary>Call this before the members start.</summary>
    public async Task PlaceAsync(MeasuredCluster cluster)
    {
        var launcher = await SlowSyncs.CreateLauncherAsync(Path.GetDirectoryName(cluster.Members[0].DataDirectory)!, Sync);
        foreach (var member in cluster.Members)
        {
            var relay = new ZoneRelay(new Uri(member.PeerUrl).Port, RoundTrip);
            _relays.Add(relay);
            member.AdvertisedPeerUrl = $"http://127.0.0.1:{relay.Port}";
            member.Launcher = launcher;
        }
    }

    public static Task GrantLeasesAsync(MeasuredCluster cluster) => Task.WhenAll(
        from client in Enumerable.Range(0, ZoneLoad.ManyClients)
        select cluster.GrantLeaseAsync(LoadList.LeaseOf(client), TimeSpan.FromHours(1)));

    /// <summary>Returns the mean time of the log's syncs so far in milliseconds, as the members have measured it.</summary>
    public static async Task<double> ReadSyncMsAsync(MeasuredCluster cluster)
    {
        const string Histogram = "etcd_disk_wal_fsync_duration_seconds";

        var members = await Task.WhenAll(cluster.Members.Select(MeasuredCluster.ReadMetricsAsync));
        var seconds = members.Sum(static metrics => metrics[$"{Histogram}_sum"]);
        return 1000 * seconds / members.Sum(static metrics => metrics[$"{Histogram}_count"]);
    }

    public void Dispose() => _relays.ForEach(static relay => relay.Dispose());
}
