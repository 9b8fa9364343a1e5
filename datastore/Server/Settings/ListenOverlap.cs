// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Settings;

/// <summary>Handles listen URLs that share an address. Templates produce them, for example if a node's address is the loopback.</summary>
internal static class ListenOverlap
{
    /// <summary>
    /// Drops each URL that another one of the same flag and scheme covers. As in etcd, a client address may be listed with both http and
    /// https. Any other overlap is a problem.
    /// </summary>
    public static ServerOptions Resolve(ServerOptions options, List<string> problems)
    {
        options = options with
        {
            ListenClientUrls = Reduce(options.ListenClientUrls),
            ListenClientHttpUrls = Reduce(options.ListenClientHttpUrls),
            ListenPeerUrls = Reduce(options.ListenPeerUrls),
            ListenMetricsUrls = Reduce(options.ListenMetricsUrls),
        };
        Uri[] all =
        [
            .. Bind(options.ListenClientUrls).Select(listener => listener.Url),
            .. Bind(options.ListenClientHttpUrls).Select(listener => listener.Url),
            .. options.ListenPeerUrls,
            .. options.ListenMetricsUrls,
        ];
        problems.AddRange(all.SelectMany((url, index) => all[..index]
            .Where(earlier => Covers(earlier, url) || Covers(url, earlier))
            .Select(earlier =>
                $"the listen URLs {earlier.OriginalString} and {url.OriginalString} share an address; give each its own port")));
        return options;
    }

    /// <summary>Returns the listeners for client URLs. An https listener also serves the http URL with the same address.</summary>
    public static IEnumerable<(Uri Url, bool AlsoServesHttp)> Bind(IReadOnlyList<Uri> urls) => urls
        .Where(url => !urls.Any(other => IsTwin(https: other, http: url)))
        .Select(url => (url, urls.Any(other => IsTwin(https: url, http: other))));

    private static bool IsTwin(Uri https, Uri http) =>
        (https.Scheme, http.Scheme) == ("https", "http") && Covers(https, http) && Covers(http, https);

    private static List<Uri> Reduce(IReadOnlyList<Uri> urls)
    {
        var kept = new List<Uri>();
        foreach (var url in urls.Where(url => !kept.Exists(other => other.Scheme == url.Scheme && Covers(other, url))))
        {
            kept.RemoveAll(other => other.Scheme == url.Scheme && Covers(url, other));
            kept.Add(url);
        }

        return kept;
    }

    private static bool Covers(Uri wide, Uri narrow) => wide.Scheme == "unix" || narrow.Scheme == "unix"
        ? wide == narrow
        : wide.Port == narrow.Port && wide.Port != 0
            && (wide.Host == narrow.Host || wide.Host is "0.0.0.0" or "[::]"
                || (wide.Host, narrow.Host) is ("localhost", "127.0.0.1" or "[::1]"));
}
