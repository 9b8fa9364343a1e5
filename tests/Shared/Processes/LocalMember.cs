// SPDX-License-Identifier: Apache-2.0

namespace Raft.Processes;

/// <summary>A member on this machine, with its own ports and data. It may be running or stopped.</summary>
public sealed class LocalMember(string name, string dataDirectory)
{
    private readonly int _metricsPort = FreePort.Take();

    public string Name => name;

    public string DataDirectory => dataDirectory;

    public int ClientPort { get; } = FreePort.Take();

    public string ClientScheme { get; set; } = Uri.UriSchemeHttp;

    public string ClientUrl => $"{ClientScheme}://127.0.0.1:{ClientPort}";

    public string PeerScheme { get; set; } = Uri.UriSchemeHttp;

    public string PeerAddress { get; set; } = $"127.0.0.1:{FreePort.Take()}";

    public string PeerUrl => $"{PeerScheme}://{PeerAddress}";

    /// <summary>The URL at which the other members reach this one, if it is not <see cref="PeerUrl"/>.</summary>
    public string? AdvertisedPeerUrl { get; set; }

    /// <summary>The start of a command line that runs the remaining words in the same process, such as <see cref="SlowSyncs"/>.</summary>
    public IReadOnlyList<string> Launcher { get; set; } = [];

    public string MetricsScheme { get; set; } = Uri.UriSchemeHttp;

    public string MetricsUrl => $"{MetricsScheme}://127.0.0.1:{_metricsPort}";

    /// <summary>The most recently started process, which may have exited.</summary>
    public ChildProcess? Process { get; internal set; }

    public bool IsRunning => Process is { HasExited: false };

    internal IReadOnlyList<string> Arguments { get; set; } = [];

    /// <summary>Whether a health check on the metrics port passes.</summary>
    public async Task<bool> ProbeAsync(string path)
    {
        using var http = new HttpClient();
        using var response = await http.GetAsync(new Uri(MetricsUrl + path));
        return response.IsSuccessStatusCode;
    }
}
