// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Settings;

/// <summary>How a member with an empty data directory starts (etcd: <c>--initial-cluster-state</c>).</summary>
internal enum InitialClusterState
{
    /// <summary>Bootstraps a new cluster with the members listed in <c>--initial-cluster</c>.</summary>
    New,

    /// <summary>Joins a running cluster to which the member has already been added.</summary>
    Existing,

    /// <summary>Waits until raft.v1.Bootstrap/Initialize provides the member's identity.</summary>
    Await,
}

/// <summary>The validated settings of the process. <see cref="SettingList"/> contains their names, defaults and descriptions.</summary>
internal sealed record ServerOptions
{
    public string Name { get; init; } = "default";

    public string DataDirectory { get; init; } = "";

    /// <summary>The directory that a released version would use with the same flags and variables.</summary>
    public string? FormerDataDirectory { get; init; }

    /// <summary>The directory that etcd would use with the same settings.</summary>
    public string? EtcdDataDirectory { get; init; }

    public bool UsesPortableFiles { get; init; }

    /// <summary>Messages about settings that have no effect, or not the one that users may expect.</summary>
    public IReadOnlyList<string> Notices { get; init; } = [];

    public IReadOnlyList<Uri> ListenClientHttpUrls { get; init; } = [];

    public bool ServesGateway { get; init; }

    public TimeSpan KeepAliveInterval { get; init; }

    public TimeSpan KeepAliveTimeout { get; init; }

    /// <summary>How long a client's machine may acknowledge nothing. Zero means no limit.</summary>
    public TimeSpan DeadClientTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The shorter time that applies while other clients need the capacity of its connections.</summary>
    public TimeSpan SilentClientTime { get; init; } = TimeSpan.FromSeconds(20);

    public IReadOnlyList<Uri> ListenClientUrls { get; init; } = [];

    public IReadOnlyList<Uri> AdvertiseClientUrls { get; init; } = [];

    public IReadOnlyList<Uri> ListenPeerUrls { get; init; } = [];

    public IReadOnlyList<Uri> AdvertisePeerUrls { get; init; } = [];

    public IReadOnlyList<Uri> ListenMetricsUrls { get; init; } = [];

    public InitialClusterState InitialClusterState { get; init; }

    /// <summary>
    /// The names and peer URLs of the initial members, in the specified order. A member with several URLs has several entries.
    /// </summary>
    public IReadOnlyList<(string Name, string PeerUrl)> InitialCluster { get; init; } = [];

    public string InitialClusterToken { get; init; } = "etcd-cluster";

    public bool ForceNewCluster { get; init; }

    public int MaxLearners { get; init; }

    public IReadOnlyList<ulong> FencedClusterIds { get; init; } = [];

    public TimeSpan HeartbeatInterval { get; init; }

    public TimeSpan ElectionTimeout { get; init; }

    public int SnapshotCount { get; init; }

    public TimeSpan LogRetention { get; init; }

    public long QuotaBackendBytes { get; init; }

    public MemoryLimits Memory { get; init; } = ProcessMemory.Detected;

    public int MaxRequestBytes { get; init; }

    /// <summary>
    /// Maximum size of a message that the server decodes, in bytes. As in etcd, this is above the request size limit, so that a slightly
    /// oversized request gets a descriptive error.
    /// </summary>
    public int ReceivedBytesMax => MaxRequestBytes + (512 * 1024);

    public int MaxKeyBytes { get; init; }

    public int MaxTxnOps { get; init; }

    /// <summary>Maximum number of live keys that a write may access. 0 means no limit.</summary>
    public int MaxRequestKeys { get; init; }

    public int MaxConcurrentStreams { get; init; }

    /// <summary>
    /// Maximum number of concurrent calls across all clients, including streams. If 0, the limit defaults to
    /// <see cref="MemoryLimits.OpenCalls"/>.
    /// </summary>
    public int MaxOpenCalls { get; init; }

    /// <summary>Maximum number of watchers across all clients. If 0, the limit defaults to <see cref="MemoryLimits.Watchers"/>.</summary>
    public int MaxWatchers { get; init; }

    public int MaxWatchersPerStream { get; init; }

    public AutoCompactionSettings AutoCompaction { get; init; } = AutoCompactionSettings.Off;

    public bool CompactsForQuota { get; init; }

    public TimeSpan WatchProgressNotifyInterval { get; init; }

    /// <inheritdoc cref="Node.NodeOptions.HoldsClusterVersion"/>
    public bool HoldClusterVersion { get; init; }

    /// <summary>Whether the settings list no members, so that <see cref="InitialCluster"/> has only this one.</summary>
    public bool OmitsInitialCluster { get; init; }

    /// <summary>The operator raises the version itself, after it has verified the upgrade.</summary>
    public bool RaisesClusterVersion => InitialClusterState != InitialClusterState.Await;

    public EtcdVersion EtcdVersion { get; init; } = EtcdVersion.Latest;

    /// <summary>Whether the member checks its data against its peers before serving clients.</summary>
    public bool InitialCorruptCheck { get; init; }

    /// <summary>Interval at which the leader compares the data of all members. Zero disables the check.</summary>
    public TimeSpan CorruptCheckTime { get; init; }

    public TlsPolicy Tls { get; init; } = new();

    public int SelfSignedYears { get; init; }

    public TlsFiles ClientTls { get; init; } = TlsFiles.None;

    public TlsFiles PeerTls { get; init; } = TlsFiles.None;

    /// <summary>The allowed CORS origins for the JSON gateway. "*" allows any origin.</summary>
    public IReadOnlyList<string> Cors { get; init; } = [];

    /// <summary>The host names allowed in the Host header of plain HTTP requests. "*" allows any host.</summary>
    public IReadOnlyList<string> HostWhitelist { get; init; } = ["*"];

    /// <inheritdoc cref="Calls.Authentication.AuthGate"/>
    public bool RequiresAuth { get; init; }

    public TokenSettings AuthToken { get; init; } = TokenSettings.Simple;

    /// <summary>Idle time after which a simple token expires.</summary>
    public TimeSpan AuthTokenTtl { get; init; }

    /// <summary>The bcrypt cost: the base-2 logarithm of the number of rounds.</summary>
    public int BcryptCost { get; init; }

    public TimeSpan ShutdownDelay { get; init; }

    public TimeSpan ShutdownTimeout { get; init; }

    public LogLevel LogLevel { get; init; }

    public TimeSpan SlowApply { get; init; }

    public TimeSpan SlowRequest { get; init; }

    public IReadOnlyList<string> LogOutputs { get; init; } = [];

    public bool LogAsJson { get; init; }

    public AuditSettings Audit { get; init; } = new();

    public TracingSettings Tracing { get; init; } = new();

    public int ElectionTicks => (int)(ElectionTimeout / HeartbeatInterval);

    public ServerOptions WithNotice(string notice) => this with { Notices = [.. Notices, notice] };

    /// <summary><see cref="MaxOpenCalls"/>, or else what fits into memory.</summary>
    public int OpenCallsMax => MaxOpenCalls > 0 ? MaxOpenCalls : Memory.OpenCalls;

    /// <summary><see cref="MaxWatchers"/>, or else what fits into memory.</summary>
    public int WatchersMax => MaxWatchers > 0 ? MaxWatchers : Memory.Watchers;
}
