// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.Server.Settings;

/// <summary>
/// Divides the file descriptors of the process. A member that cannot open a file must stop, so connections must never use all of them.
/// </summary>
/// <param name="Total">The limit of the process.</param>
internal sealed record DescriptorLimits(long Total)
{
    /// <summary>Enough for the runtime, which keeps its libraries open, and for a small store.</summary>
    private const long ReserveMin = 384;

    private const long ClientConnectionsMin = 16;

    /// <summary>The runtime's libraries, the log, the listeners and the files of a snapshot in transit.</summary>
    private const long OtherFiles = 120;

    /// <summary>While a member installs a snapshot, both the old and the new store are open.</summary>
    private const long OpenStores = 2;

    /// <summary>More files than a store of the largest quota has.</summary>
    private const long ManyFiles = 4096;

    public static DescriptorLimits Detected { get; } = new(RaiseLimit());

    public long ClientConnections => Math.Max(Total - Reserve, ClientConnectionsMin);

    public long PeerConnections => Reserve / 8;

    /// <summary>Connections to the metrics listeners, which also serve the probes of a pod.</summary>
    public long MetricsConnections => Reserve / 16;

    /// <summary>The number of files that the store may keep open, or null if it needs no limit.</summary>
    /// <remarks>The store gets all that is left, because a list slows down as soon as it must keep reopening files.</remarks>
    public int? StoreFiles =>
        (Reserve - PeerConnections - MetricsConnections - OtherFiles) / OpenStores is < ManyFiles and var files ? (int)files : null;

    private long Reserve => Math.Max(ReserveMin, Total / 8);

    /// <summary>Raises the soft limit to the hard limit, as Go does for etcd, and returns the result.</summary>
    private static long RaiseLimit()
    {
        var openFiles = OperatingSystem.IsLinux() ? 7 : 8; // RLIMIT_NOFILE
        if (OperatingSystem.IsWindows() || GetLimit(openFiles, out var limit) != 0)
        {
            return int.MaxValue;
        }

        var raised = new ResourceLimit(limit.Hard, limit.Hard);
        return (long)Math.Min(SetLimit(openFiles, in raised) == 0 ? raised.Soft : limit.Soft, int.MaxValue);
    }

    [DllImport("libc", EntryPoint = "getrlimit")]
    private static extern int GetLimit(int resource, out ResourceLimit limit);

    [DllImport("libc", EntryPoint = "setrlimit")]
    private static extern int SetLimit(int resource, in ResourceLimit limit);

    private readonly record struct ResourceLimit(ulong Soft, ulong Hard);
}
