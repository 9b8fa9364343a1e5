// SPDX-License-Identifier: Apache-2.0

using static Raft.Server.Settings.SettingValues;

namespace Raft.Server.Settings;

/// <summary>All settings. Settings that also exist in etcd have the same names.</summary>
internal static class SettingList
{
    public static IReadOnlyList<Setting> All { get; } =
    [
        new(
            "name", "default", "Name of this member in the member list.",
            (o, v) => o with { Name = v }),
        new(
            "data-dir", "", "Path to this member's data directory. Default: NAME.raft.",
            (o, v) => o with { DataDirectory = v }),
        new(
            "portable-files", "false",
            "Use .NET's file API, as on other systems than Linux. Syncs are slower, and disk space is not reserved.",
            (o, v) => o with { UsesPortableFiles = Flag(v) }),
        new(
            "listen-client-urls", "http://localhost:2379",
            "Comma-separated URLs to listen on for client traffic. Unix sockets (unix:///path/to/socket) are also supported.",
            (o, v) => o with { ListenClientUrls = ListenUrls(v, allowsUnix: true) }),
        new(
            "listen-client-http-urls", "",
            "URLs for the JSON gateway, health checks and metrics. If set, --listen-client-urls serves only gRPC.",
            (o, v) => o with { ListenClientHttpUrls = ListenUrls(v, allowsUnix: true) }),
        new(
            "enable-grpc-gateway", "true", "Serve the JSON gateway.",
            (o, v) => o with { ServesGateway = Flag(v) }),
        new(
            "grpc-keepalive-interval", "10s", "Idle time after which the member pings a client. 0 disables pings.",
            (o, v) => o with { KeepAliveInterval = DurationOrZero(v, TimeSpan.Zero) }),
        new(
            "grpc-keepalive-timeout", "5m",
            "Time for the response to a ping, after which the connection is closed. Unless this is set, an unreachable machine gets only "
            + "20 s while other clients need its capacity. 0 disables both limits.",
            (o, v) => o with { KeepAliveTimeout = DurationOrZero(v, TimeSpan.Zero) })
        {
            // A longer time may be meant to outlast an outage of the network. A shorter one than 20 s concerns only pings.
            IfGiven = o => o.KeepAliveTimeout > o.SilentClientTime || o.KeepAliveTimeout == TimeSpan.Zero
                ? o with { DeadClientTimeout = o.KeepAliveTimeout, SilentClientTime = o.KeepAliveTimeout }
                : o with { DeadClientTimeout = o.SilentClientTime },
        },
        new(
            "advertise-client-urls", "", "Client URLs to publish in the member list. Default: the value of --listen-client-urls.",
            (o, v) => o with { AdvertiseClientUrls = Urls(v, allowsUnix: true) }),
        new(
            "listen-peer-urls", "http://localhost:2380", "Comma-separated URLs to listen on for peer traffic.",
            (o, v) => o with { ListenPeerUrls = ListenUrls(v) }),
        new(
            "initial-advertise-peer-urls", "",
            "Peer URLs to publish in the member list. Default: the value of --listen-peer-urls.",
            (o, v) => o with { AdvertisePeerUrls = Urls(v) }),
        new(
            "listen-metrics-urls", "",
            "Additional URLs for /metrics, /health, /livez and /readyz. HTTPS URLs use the same certificate as the client URLs.",
            (o, v) => o with { ListenMetricsUrls = ListenUrls(v, allowsUnix: true) }),
        new(
            "initial-cluster", "", "Initial members of the cluster as NAME=PEER-URL, separated by commas. Default: only this member.",
            (o, v) => o with { InitialCluster = Cluster(v) }),
        new(
            "initial-cluster-state", "new",
            "How a member with an empty data directory starts: new (creates a cluster), existing (joins a cluster to which it was added) "
            + "or await (waits for raft.v1.Bootstrap/Initialize).",
            (o, v) => o with { InitialClusterState = Choice<InitialClusterState>(v) }),
        new(
            "initial-cluster-token", "etcd-cluster", "Token that distinguishes clusters bootstrapped with the same initial members.",
            (o, v) => o with { InitialClusterToken = v }),
        new(
            "force-new-cluster", "false",
            "Make this member the only member of a new cluster, with its data. Writes that it has not received are lost. It acts "
            + "again only after a start without it.",
            (o, v) => o with { ForceNewCluster = Flag(v) }),
        new(
            "max-learners", "1", "Maximum number of learners in the cluster.",
            (o, v) => o with { MaxLearners = (int)Number(v, 0, int.MaxValue) })
        {
            Aliases = ["experimental-max-learners"],
        },
        new(
            "fenced-cluster-ids", "",
            "Comma-separated hexadecimal IDs of clusters that a recovery has replaced. A member of such a cluster does not start.",
            (o, v) => o with { FencedClusterIds = ClusterIds(v) }),
        new(
            "hold-cluster-version", "false",
            "Keep the cluster version from rising after an upgrade, so that the members can return to their previous version.",
            (o, v) => o with { HoldClusterVersion = Flag(v) }),
        new(
            "heartbeat-interval", "100", "Interval between heartbeats, in milliseconds or as a duration such as 100ms.",
            (o, v) => o with { HeartbeatInterval = Milliseconds(v) }),
        new(
            "election-timeout", "1000",
            "How long a follower waits to hear from the leader before starting an election, in milliseconds or as a duration such as 1s.",
            (o, v) => o with { ElectionTimeout = Milliseconds(v) }),
        new(
            "snapshot-count", "100000",
            "Number of applied entries after which the store is flushed and the log compacted. Large entries trigger this sooner.",
            (o, v) => o with { SnapshotCount = (int)Number(v, 1, int.MaxValue) })
        {
            ZeroIsDefault = true,
        },
        new(
            "log-retention", "1h",
            "How long compacted log entries, and thus deleted values, may stay on disk for returning members and the log archive. "
            + "At least 1s, or 0 to keep them only while a member catches up.",
            (o, v) => o with { LogRetention = DurationOrZero(v, TimeSpan.FromSeconds(1)) }),
        new(
            "quota-backend-bytes", "0",
            "Store size in bytes above which the NOSPACE alarm is raised. 0 means 2 GiB; a negative value disables the quota.",
            (o, v) => o with
            {
                QuotaBackendBytes = Number(v, long.MinValue, long.MaxValue) switch { 0 => 2L << 30, < 0 => long.MaxValue, var n => n },
            }),
        new(
            "memory-limit", "0",
            "Memory from which the member derives its cache sizes and limits, in bytes or with a unit, such as 512Mi or 2G. 0 uses the "
            + "container's limit, or else the machine's memory.",
            (o, v) => o with { Memory = MemorySize(v) is > 0 and var bytes ? new(bytes) : ProcessMemory.Detected }),
        new(
            "max-request-bytes", "1572864", "Maximum size of a request, in bytes. Values above 128 MiB count as 128 MiB.",
            (o, v) => o with { MaxRequestBytes = (int)Math.Min(Number(v, 1024, long.MaxValue), 128 << 20) }),
        new(
            "max-key-bytes", "8192",
            "Maximum size of a key in a put, in bytes. Storing many keys larger than the default can slow down all requests.",
            (o, v) => o with { MaxKeyBytes = (int)Number(v, 1024, 128 << 20) }),
        new(
            "max-txn-ops", "128",
            "Maximum number of operations in a transaction. Applies separately to the compare, success and failure lists. The total "
            + "across all lists, including nested transactions, is limited to eight times this value.",
            (o, v) => o with { MaxTxnOps = (int)Number(v, 1, 1 << 20) }),
        new(
            "max-request-keys", "0",
            "Maximum number of live keys that a range delete or a transaction with writes may read, replace or delete. 0 means no limit.",
            (o, v) => o with { MaxRequestKeys = (int)Number(v, 0, int.MaxValue - 1) }),
        new(
            "max-concurrent-streams", "4294967295", "Maximum number of concurrent calls on one client connection.",
            (o, v) => o with { MaxConcurrentStreams = (int)Math.Min(Number(v, 1, uint.MaxValue), int.MaxValue) })
        {
            ZeroIsDefault = true,
        },
        new(
            "max-open-calls", "0",
            "Maximum number of concurrent calls across all clients, including open streams. 0 derives the limit from the available memory.",
            (o, v) => o with { MaxOpenCalls = (int)Number(v, 0, int.MaxValue) }),
        new(
            "max-watchers", "0", "Maximum number of watchers on this member. 0 derives the limit from the available memory.",
            (o, v) => o with { MaxWatchers = (int)Number(v, 0, int.MaxValue) }),
        new(
            "max-watchers-per-stream", "200000", "Maximum number of watchers on one stream.",
            (o, v) => o with { MaxWatchersPerStream = (int)Number(v, 1, int.MaxValue) }),
        new(
            "auto-compaction-mode", "periodic",
            "How --auto-compaction-retention is interpreted: periodic (as a duration) or revision (as a number of revisions).",
            (o, v) => o with { AutoCompaction = o.AutoCompaction with { Mode = Choice<AutoCompactionMode>(v) } }),
        new(
            "auto-compaction-retention", "0",
            "How much history to retain. In periodic mode, a duration such as 30m or a number of hours; in revision mode, a number of "
            + "revisions. 0 disables automatic compaction.",
            (o, v) => o with { AutoCompaction = o.AutoCompaction.WithRetention(v) }),
        new(
            "quota-compaction", "",
            "Compact the oldest history when the store nears its quota or the size of its volume, so that history alone stops no writes. "
            + "Default: true if --auto-compaction-retention is above 0.",
            (o, v) => o with { CompactsForQuota = v is "" ? o.AutoCompaction.HasRetention : Flag(v) })
        {
            IsBoolean = true,
        },
        new(
            "watch-progress-notify-interval", "10m",
            "Interval between progress notifications for watchers that request them, such as 5s or 10m.",
            (o, v) => o with
            {
                WatchProgressNotifyInterval = Duration(
                    GoDuration.TryParse(v) switch { { Ticks: 0 } => "10m", { Ticks: > 0, TotalMilliseconds: < 100 } => "100ms", _ => v },
                    TimeSpan.FromMilliseconds(100)),
            })
        {
            Aliases = ["experimental-watch-progress-notify-interval"],
        },
        new(
            "initial-corrupt-check", "true",
            "Check this member's data against its peers for corruption before serving clients. Stores larger than 1 GiB are not checked.",
            (o, v) => o with { InitialCorruptCheck = Flag(v) })
        {
            Aliases = ["experimental-initial-corrupt-check"],
        },
        new(
            "reported-etcd-version", EtcdVersion.Latest.Server,
            $"The version of etcd that clients see: {EtcdVersions}. The member serves the same API with each.",
            (o, v) => o with { EtcdVersion = ReportedVersion(v) }),
        new(
            "feature-gates", "",
            "etcd's feature gates, as NAME=true, separated by commas. InitialCorruptCheck overrides --initial-corrupt-check. The others "
            + "have no effect.",
            (o, v) => Names(v).Aggregate(o, WithFeatureGate)),
        new(
            "corrupt-check-time", "10m",
            "Minimum pause between the leader's checks of all members for corruption, such as 90s, 10m or 1h30m. 0 disables the check. "
            + "The pause is also at least 20 times as long as the last check, which can mean hours for a large store.",
            (o, v) => o with { CorruptCheckTime = DurationOrZero(v, TimeSpan.FromSeconds(1)) })
        {
            Aliases = ["experimental-corrupt-check-time"],
        },
        new(
            "cert-file", "", "Certificate for the client URLs (PEM).",
            (o, v) => o with { ClientTls = o.ClientTls with { CertificateFile = v } }),
        new(
            "key-file", "", "Private key for --cert-file (PEM).",
            (o, v) => o with { ClientTls = o.ClientTls with { KeyFile = v } }),
        new(
            "trusted-ca-file", "", "Trusted CA certificates for verifying clients (PEM). If set, clients must present a certificate.",
            (o, v) => o with { ClientTls = o.ClientTls with { TrustedCaFile = v } }),
        new(
            "client-cert-auth", "false",
            "Require client certificates. If a request has no token, the certificate's common name is used as the user name.",
            (o, v) => o with { ClientTls = o.ClientTls with { RequireClientCertificate = Flag(v) } }),
        new(
            "client-cert-optional", "false", "Also accept clients without a certificate. A certificate that is presented must be valid.",
            (o, v) => o with { ClientTls = o.ClientTls with { IsCertificateOptional = Flag(v) } }),
        new(
            "require-auth", "false", "While authentication is off, serve only gRPC clients with a certificate. They can then enable it.",
            (o, v) => o with { RequiresAuth = Flag(v) }),
        new(
            "client-cert-allowed-hostname", "",
            "Comma-separated host names or IP addresses. A client certificate must be valid for one of them. Default: no restriction.",
            (o, v) => o with { ClientTls = o.ClientTls with { Allowed = o.ClientTls.Allowed with { HostNames = HostNames(v) } } }),
        new(
            "client-cert-allowed-cn", "",
            "Comma-separated common names. A client certificate must have one of them. Default: no restriction.",
            (o, v) => o with { ClientTls = o.ClientTls with { Allowed = o.ClientTls.Allowed with { CommonNames = Names(v) } } }),
        new(
            "auto-tls", "false",
            "Without --cert-file, use a self-signed certificate, which is kept in fixtures/client in the data directory.",
            (o, v) => o with { ClientTls = o.ClientTls with { IsAutomatic = Flag(v) } }),
        new(
            "client-crl-file", "", "Revocation lists for client certificates (PEM or DER).",
            (o, v) => o with { ClientTls = o.ClientTls with { RevocationListFile = v } }),
        new(
            "peer-cert-file", "", "Certificate for peer connections (PEM).",
            (o, v) => o with { PeerTls = o.PeerTls with { CertificateFile = v } }),
        new(
            "peer-key-file", "", "Private key for --peer-cert-file (PEM).",
            (o, v) => o with { PeerTls = o.PeerTls with { KeyFile = v } }),
        new(
            "peer-client-cert-file", "", "Certificate for outgoing peer connections (PEM). Default: the value of --peer-cert-file.",
            (o, v) => o with { PeerTls = o.PeerTls with { ClientCertificateFile = v } }),
        new(
            "peer-client-key-file", "", "Private key for --peer-client-cert-file (PEM).",
            (o, v) => o with { PeerTls = o.PeerTls with { ClientKeyFile = v } }),
        new(
            "peer-auto-tls", "false",
            "Without --peer-cert-file, use a self-signed certificate. This encrypts the traffic, but does not authenticate peers.",
            (o, v) => o with { PeerTls = o.PeerTls with { IsAutomatic = Flag(v) } }),
        new(
            "peer-trusted-ca-file", "", "Trusted CA certificates for verifying peers (PEM). If set, peers must present a certificate.",
            (o, v) => o with { PeerTls = o.PeerTls with { TrustedCaFile = v } }),
        new(
            "peer-client-cert-auth", "false", "Require peer certificates.",
            (o, v) => o with { PeerTls = o.PeerTls with { RequireClientCertificate = Flag(v) } }),
        new(
            "peer-cert-allowed-cn", "", "Comma-separated common names. A peer certificate must have one of them. Default: no restriction.",
            (o, v) => o with { PeerTls = o.PeerTls with { Allowed = o.PeerTls.Allowed with { CommonNames = Names(v) } } }),
        new(
            "peer-cert-allowed-hostname", "",
            "Comma-separated host names or IP addresses. A peer certificate must be valid for one of them. Default: no restriction.",
            (o, v) => o with { PeerTls = o.PeerTls with { Allowed = o.PeerTls.Allowed with { HostNames = HostNames(v) } } }),
        new(
            "peer-crl-file", "", "Revocation lists for peer certificates (PEM or DER).",
            (o, v) => o with { PeerTls = o.PeerTls with { RevocationListFile = v } }),
        new(
            "self-signed-cert-validity", "1", "Lifetime of self-signed certificates, in years. A restart replaces an expired one.",
            (o, v) => o with { SelfSignedYears = (int)Number(v, 1, 1000) }),
        new(
            "tls-min-version", "TLS1.2", "Lowest TLS version for clients and peers: TLS1.2 or TLS1.3.",
            (o, v) => o with { Tls = o.Tls with { MinVersion = TlsVersion(v) } }),
        new(
            "tls-max-version", "TLS1.3", "Highest TLS version for clients and peers: TLS1.2 or TLS1.3.",
            (o, v) => o with { Tls = o.Tls with { MaxVersion = TlsVersion(v) } }),
        new(
            "cipher-suites", "", "Comma-separated cipher suites for TLS 1.2. Default: the system's choice.",
            (o, v) => o with { Tls = o.Tls with { CipherSuites = CipherSuites(v) } }),
        new(
            "cors", "",
            "Comma-separated origins allowed to access the JSON gateway through CORS (cross-origin resource sharing). Use * to allow any "
            + "origin. Default: none.",
            (o, v) => o with { Cors = Origins(v) }),
        new(
            "host-whitelist", "*",
            "Comma-separated host names allowed in the Host header of plain HTTP client requests, to prevent DNS rebinding. HTTPS and "
            + "gRPC requests are not checked. Use * to allow any host.",
            (o, v) => o with { HostWhitelist = v.Length == 0 ? ["*"] : Names(v) }),
        new(
            "auth-token", "simple", "Auth token type: simple, or jwt,sign-method=RS256,priv-key=FILE[,pub-key=FILE][,ttl=5m].",
            (o, v) => o with { AuthToken = TokenSettings.Parse(v) }),
        new(
            "auth-token-ttl", "300", "Idle time after which a simple token expires, in seconds or as a duration such as 5m.",
            (o, v) => o with { AuthTokenTtl = NumberOrDuration(v, TimeSpan.FromSeconds(1)) })
        {
            ZeroIsDefault = true,
        },
        new(
            "bcrypt-cost", "10", "The bcrypt cost for hashing passwords, from 4 to 31. Each increment doubles the time of a hash.",
            (o, v) => o with { BcryptCost = (int)Number(v, 4, 31) })
        {
            ZeroIsDefault = true,
        },
        new(
            "shutdown-delay", "0s",
            "How long a member keeps accepting clients after SIGTERM, as a duration such as 3s. It reports that it is not ready, so that "
            + "a load balancer can stop using it first. The only voter does not wait.",
            (o, v) => o with { ShutdownDelay = DurationOrZero(v, TimeSpan.FromMilliseconds(1)) }),
        new(
            "shutdown-timeout", "10000",
            "How long a stopping member serves the calls that have arrived, in milliseconds or as a duration such as 10s. The member then "
            + "saves its store, however long that takes.",
            (o, v) => o with { ShutdownTimeout = Milliseconds(v) }),
        new(
            "log-level", "info", "Minimum level of log messages: debug, info, warn or error.",
            (o, v) => o with { LogLevel = Level(v) }),
        new(
            "warning-apply-duration", "100ms",
            "Log a request with its key if its replication, its read barrier and its reading take longer. 0 disables this.",
            (o, v) => o with { SlowApply = DurationOrZero(v, TimeSpan.Zero) })
        {
            Aliases = ["experimental-warning-apply-duration"],
        },
        new(
            "warning-unary-request-duration", "300ms", "Log a request with its key if it takes longer in total. 0 disables this.",
            (o, v) => o with { SlowRequest = DurationOrZero(v, TimeSpan.Zero) })
        {
            Aliases = ["experimental-warning-unary-request-duration"],
        },
        new(
            "log-outputs", "default",
            "Comma-separated destinations of the log: default or stdout, stderr or systemd/journal, or paths of files.",
            (o, v) => o with { LogOutputs = Names(v) })
        {
            Aliases = ["log-output"],
        },
        new(
            "log-format", "console", "Format of log messages: console or json.",
            (o, v) => o with
            {
                LogAsJson = v switch
                {
                    "json" => true,
                    "console" => false,
                    _ => throw new SettingException($"invalid value '{v}': expected console or json"),
                },
            }),
        new(
            "audit-level", "off", "The calls in the audit log: off, administration (and denials), writes (also all writes) or all.",
            (o, v) => o with { Audit = o.Audit with { Level = Choice<AuditLevel>(v) } }),
        new(
            "audit-output", "stdout", "Destination of the audit log: stdout, stderr, or the path of a file, which logrotate may rename.",
            (o, v) => Names(v).Length > 1 ? throw new SettingException($"invalid list '{v}': expected one destination")
                : o.Audit.Level == AuditLevel.Off && v != "stdout" ? o.WithNotice("--audit-output has no effect without --audit-level")
                : o with { Audit = o.Audit with { Output = v } }),
        .. TracingSettings.All,
        .. EtcdOnlySettings.All,
    ];

    /// <summary>Returns the setting with this name or alias, or null.</summary>
    public static Setting? Find(string name) => All.FirstOrDefault(setting => setting.Names.Contains(name));
}
