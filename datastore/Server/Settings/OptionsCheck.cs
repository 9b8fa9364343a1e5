// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Raft.Storage;

namespace Raft.Server.Settings;

/// <summary>Fills in defaults that depend on other settings, and checks that the settings are consistent.</summary>
internal static class OptionsCheck
{
    /// <summary>Returns the options with all defaults filled in. Appends any validation errors to the given list.</summary>
    public static ServerOptions Complete(ServerOptions options, List<string> problems)
    {
        options = ListenOverlap.Resolve(AddDefaults(options), problems);
        CheckIdentity(options, problems);
        problems.Require(options.ListenClientUrls.Count > 0, "--listen-client-urls must contain at least one URL");
        problems.Require(options.ListenPeerUrls.Count > 0, "--listen-peer-urls must contain at least one URL");
        problems.Require(
            options.ElectionTimeout >= 5 * options.HeartbeatInterval,
            $"--election-timeout must be at least five times --heartbeat-interval ({options.HeartbeatInterval.TotalMilliseconds:0} ms), "
            + $"got {options.ElectionTimeout.TotalMilliseconds:0} ms");
        problems.Require(
            options.ElectionTimeout <= TimeSpan.FromSeconds(50),
            $"--election-timeout must be at most 50000 ms, got {options.ElectionTimeout.TotalMilliseconds:0} ms");
        foreach (var url in options.AdvertiseClientUrls.Concat(options.AdvertisePeerUrls).Where(IsWildcard))
        {
            options = options.WithNotice($"Other hosts cannot connect to {url.OriginalString}: advertise a host name or an IP address");
        }

        problems.Require(
            !options.ForceNewCluster || options.InitialClusterState != InitialClusterState.Await,
            "--force-new-cluster cannot be used with the operator; approve the recovery that it proposes");
        problems.Require(options.Tls.MinVersion <= options.Tls.MaxVersion, "--tls-min-version must not exceed --tls-max-version");
        problems.Require(
            options.Tls.CipherSuites.Count == 0 || !OperatingSystem.IsWindows(), "--cipher-suites: on Windows, use the system's policy");
        CheckTls(
            problems, "", "client-", "--listen-client-urls", options.ClientTls,
            [.. options.ListenClientUrls, .. options.ListenClientHttpUrls, .. options.ListenMetricsUrls]);
        if (IsUnprotected(options.ClientTls, options.ListenClientUrls.Concat(options.ListenClientHttpUrls))
            || IsUnprotected(options.PeerTls, options.ListenPeerUrls))
        {
            options = options.WithNotice("TLS is configured, but the http URLs accept connections without a certificate");
        }

        problems.Require(
            !options.RequiresAuth || (options.ClientTls.DemandsCertificate && options.ListenClientUrls.Any(url => url.Scheme == "https")),
            "--require-auth requires --trusted-ca-file and https in --listen-client-urls, or no client could enable authentication");
        CheckTls(problems, "peer-", "peer-", "--listen-peer-urls", options.PeerTls, options.ListenPeerUrls);
        return options;
    }

    /// <summary>Like <see cref="Complete"/>, but checks only the settings that identify the member and its cluster.</summary>
    public static ServerOptions CompleteIdentity(ServerOptions options, List<string> problems)
    {
        options = AddDefaults(options);
        CheckIdentity(options, problems);
        return options;
    }

    private static void CheckIdentity(ServerOptions options, List<string> problems)
    {
        if (DirectoryName.FindProblem(options.DataDirectory) is { } problem)
        {
            problems.Add(problem);
        }

        problems.Require(options.Name.Length > 0, "--name must not be empty");

        // The initial cluster matters only at the first start.
        if (options.InitialClusterState == InitialClusterState.New && !DataDirectory.IsInitialized(options.DataDirectory))
        {
            var listed = options.InitialCluster.Where(member => member.Name == options.Name).Select(member => member.PeerUrl).Order();
            var advertised = options.AdvertisePeerUrls.Select(SettingValues.Canonical).Order();
            problems.Require(
                listed.Count() == advertised.Count()
                && advertised.All(url => listed.Contains(url) || listed.Any(each => IsSame(each, url))),
                $"--initial-cluster must contain {options.Name} with the URLs of --initial-advertise-peer-urls "
                + $"({string.Join(',', advertised)})");
        }
    }

    /// <summary>
    /// Checks the TLS settings of the client URLs or the peer URLs. As in etcd, the crl-file and cert-allowed-* flags start with
    /// <paramref name="allowedPrefix"/> ("client-" or "peer-"), and the other flags with <paramref name="prefix"/> ("" or "peer-").
    /// </summary>
    private static void CheckTls(
        List<string> problems, string prefix, string allowedPrefix, string listenFlag, TlsFiles tls, IReadOnlyList<Uri> urls)
    {
        var hasHttps = urls.Any(url => url.Scheme == "https");
        problems.Require(
            (tls.CertificateFile.Length > 0) == (tls.KeyFile.Length > 0),
            $"--{prefix}cert-file and --{prefix}key-file must be specified together");
        problems.Require(
            (tls.ClientCertificateFile.Length > 0) == (tls.ClientKeyFile.Length > 0) && (tls.IsEnabled || tls.ClientKeyFile.Length == 0),
            $"--{prefix}client-cert-file and --{prefix}client-key-file must be specified together, and with --{prefix}cert-file");
        problems.Require(
            !hasHttps || tls.IsEnabled || tls.IsAutomatic, $"{listenFlag}: https requires --{prefix}cert-file and --{prefix}key-file");
        problems.Require(hasHttps || !tls.IsEnabled || urls.Count == 0, $"--{prefix}cert-file requires an https URL in {listenFlag}");
        problems.Require(
            !tls.RequireClientCertificate || tls.TrustedCaFile.Length > 0 || !hasHttps,
            $"--{prefix}client-cert-auth requires --{prefix}trusted-ca-file");
        problems.Require(
            tls.RevocationListFile.Length == 0 || tls.DemandsCertificate,
            $"--{allowedPrefix}crl-file requires --{prefix}trusted-ca-file, because certificates are not verified without it");
        foreach (var file in tls.All)
        {
            problems.Require(File.Exists(file), $"file '{file}' does not exist");
        }

        if (!tls.Allowed.IsLimited)
        {
            return;
        }

        var allowed = $"--{allowedPrefix}cert-allowed-{(tls.Allowed.CommonNames.Count > 0 ? "cn" : "hostname")}";
        problems.Require(
            tls.Allowed.CommonNames.Count == 0 || tls.Allowed.HostNames.Count == 0,
            $"--{allowedPrefix}cert-allowed-cn and --{allowedPrefix}cert-allowed-hostname cannot be combined");
        problems.Require(
            tls.DemandsCertificate, $"{allowed} requires --{prefix}trusted-ca-file, because certificates are not verified without it");

        // As in etcd, clients may also be served on a URL without TLS. Every peer URL must use TLS, because peers are fully trusted.
        var isProtected = hasHttps && (prefix.Length == 0 || urls.All(url => url.Scheme == "https"));
        problems.Require(isProtected, $"{allowed} requires https in {listenFlag}, because certificates are not available over http");
    }

    private static bool IsUnprotected(TlsFiles tls, IEnumerable<Uri> urls) =>
        (tls.DemandsCertificate || tls.IsAutomatic) && !tls.IsCertificateOptional && urls.Any(url => url.Scheme == "http");

    private static bool IsWildcard(Uri url) => url.Host is "0.0.0.0" or "[::]";

    /// <summary>As in etcd, a host name equals the addresses to which it resolves.</summary>
    public static bool IsSame(string first, string second)
    {
        var (one, other) = (new Uri(first), new Uri(second));
        try
        {
            return (one.Scheme, one.Port) == (other.Scheme, other.Port)
                && Dns.GetHostAddresses(one.IdnHost).Intersect(Dns.GetHostAddresses(other.IdnHost)).Any();
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            return false;
        }
    }

    private static void Require(this List<string> problems, bool isValid, string problem)
    {
        if (!isValid)
        {
            problems.Add(problem);
        }
    }

    private static ServerOptions AddDefaults(ServerOptions options)
    {
        var listed = options.InitialCluster.Where(member => member.Name == options.Name).Select(member => new Uri(member.PeerUrl)).ToList();
        options = options with
        {
            DataDirectory = options.DataDirectory.Length > 0 ? options.DataDirectory : options.Name + ".raft",
            AdvertiseClientUrls = options.AdvertiseClientUrls.Count > 0 ? options.AdvertiseClientUrls : options.ListenClientUrls,
            AdvertisePeerUrls = options.AdvertisePeerUrls.Count > 0 ? options.AdvertisePeerUrls
                : listed.Count > 0 && options.ListenPeerUrls.Any(IsWildcard) ? listed
                : options.ListenPeerUrls,
        };

        // etcd treats its default as unset, and sample files contain it.
        if (options.InitialCluster is not ([] or [("default", "http://localhost:2380")]))
        {
            return options;
        }

        return options with
        {
            InitialCluster = [.. options.AdvertisePeerUrls.Select(url => (options.Name, SettingValues.Canonical(url)))],
            OmitsInitialCluster = true,
        };
    }
}
