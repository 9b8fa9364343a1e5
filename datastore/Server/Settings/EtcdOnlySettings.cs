// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Settings;

/// <summary>
/// The settings of etcd that this server does not implement. A setting is ignored only if that neither weakens security nor changes the
/// location of data. The prefix <c>experimental-</c> is accepted for all of them.
/// </summary>
internal static class EtcdOnlySettings
{
    public static IReadOnlyList<Setting> All { get; } =
    [
        .. Rejected("the log is in the data directory; put --data-dir on the faster disk", off: "", "wal-dir"),
        .. Rejected(
            "members are not discovered; list them in --initial-cluster", off: "",
            "discovery", "discovery-srv", "discovery-token", "discovery-endpoints"),
        .. Rejected("the v2 proxy is not served; connect to the members, or use a load balancer", off: "off", "proxy"),
        .. Rejected("the v2 API is not served; use the v3 API or its JSON gateway", off: "", "enable-v2v3"),
        .. Rejected("use logrotate or the journal; a renamed log file is created again", off: "false", "enable-log-rotation"),
        .. Rejected("etcd has removed it; use --trusted-ca-file and --peer-trusted-ca-file", off: "", "ca-file", "peer-ca-file"),
        .. Ignored(
            "members are not discovered",
            [
                "discovery-fallback", "discovery-proxy", "discovery-srv-name", "discovery-dial-timeout", "discovery-request-timeout",
                "discovery-keepalive-time", "discovery-keepalive-timeout", "discovery-cert", "discovery-key", "discovery-cacert",
                "discovery-user", "discovery-password",
            ],
            switches: ["discovery-insecure-transport", "discovery-insecure-skip-tls-verify"]),
        .. Ignored(
            "the v2 API is not served",
            [
                "v2-deprecation", "proxy-failure-wait", "proxy-refresh-interval", "proxy-dial-timeout", "proxy-write-timeout",
                "proxy-read-timeout",
            ],
            switches: ["enable-v2"]),
        .. Ignored(
            "it tunes etcd's storage engine",
            [
                "backend-batch-interval", "backend-batch-limit", "backend-bbolt-freelist-type", "bootstrap-defrag-threshold-megabytes",
                "compaction-batch-limit", "compaction-sleep-interval",
            ],
            switches: ["memory-mlock", "txn-mode-write-with-shared-buffer"]),
        .. Ignored(
            "--log-retention and the size of the store bound the log",
            ["max-wals", "max-snapshots", "snapshot-catchup-entries", "snapshot-catch-up-entries"]),
        .. Ignored("defragmentation does not block requests", [], switches: ["stop-grpc-service-on-defrag"]),
        .. Ignored("writes are always synced", [], switches: ["unsafe-no-fsync"]),
        .. Ignored("it is always enabled", [], switches: ["pre-vote", "strict-reconfig-check"]),
        .. Ignored(
            "leases keep their age in a planned transfer, and restart with their full TTL after a crash", [],
            switches: ["enable-lease-checkpoint", "enable-lease-checkpoint-persist"]),
        .. Ignored("--corrupt-check-time schedules the checks", ["compact-hash-check-time"], switches: ["compact-hash-check-enabled"]),
        .. Ignored("there is one storage format for all etcd versions", ["downgrade-check-time"]),
        .. Ignored(
            "it tunes etcd's peer protocol", ["raft-read-timeout", "raft-write-timeout", "wait-cluster-ready-timeout"],
            switches: ["initial-election-tick-advance", "set-member-localaddr"]),
        .. Ignored("clients may ping at any rate", ["grpc-keepalive-min-time"]),
        .. Ignored("a port can be reused at once, but is never shared", [], switches: ["socket-reuse-address", "socket-reuse-port"]),
        .. Ignored("the JSON gateway does not connect to the member", ["client-cert-file", "client-key-file"]),
        .. Ignored(
            "a peer's address is not compared with its certificate; use --peer-cert-allowed-hostname to restrict peers", [],
            switches: ["peer-skip-client-san-verification"]),
        .. Ignored("all metrics are always exported", ["metrics"]),
        .. Ignored(
            "--log-level, --log-format and --log-outputs configure the log",
            ["logger", "log-package-levels", "log-rotation-config-json"],
            switches: ["debug"]),
        .. Ignored("the member exports no Go profiles", [], switches: ["enable-pprof"]),
    ];

    private static IEnumerable<Setting> Ignored(string reason, string[] names, string[]? switches = null) =>
        names.Concat(switches ?? []).Select(name => new Setting(
            name, "", $"Ignored: {reason}.",
            (options, value) => value.Length == 0 ? options : options.WithNotice($"--{name} has no effect: {reason}"))
        {
            Aliases = [$"experimental-{name}"],
            IsBoolean = !names.Contains(name),
            IsImplemented = false,
        });

    /// <param name="off">The only accepted value.</param>
    private static IEnumerable<Setting> Rejected(string reason, string off, params string[] names) =>
        names.Select(name => new Setting(
            name, off, $"Rejected: {reason}.",
            (options, value) => value == off || (off.Length > 0 && SettingValues.TryFlag(value) == false)
                ? options
                : throw new SettingException($"not supported: {reason}"))
        {
            Aliases = [$"experimental-{name}"],
            IsImplemented = false,
        });
}
