// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;

namespace Raft.Operator.Effects.Agents;

/// <summary>Reads the progress of a running agent from its pod.</summary>
internal sealed class AgentStatusReader(int port = AgentProtocol.StatusPort) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false })
    {
        Timeout = TimeSpan.FromSeconds(3),
        MaxResponseContentBufferSize = 64 * 1024,
        DefaultRequestHeaders = { ConnectionClose = true },
    };

    /// <summary>Returns null if the pod has no address or does not respond with a status.</summary>
    public async Task<AgentStatus?> ReadAsync(string? podIp, CancellationToken cancellationToken)
    {
        if (podIp is null)
            return null;
        try
        {
            var url = new UriBuilder(Uri.UriSchemeHttp, podIp, port, AgentProtocol.StatusPath).Uri;
            return AgentProtocol.TryDecodeStatus(await _http.GetStringAsync(url, cancellationToken).ConfigureAwait(false));
        }
        catch (Exception error) when (error is HttpRequestException or TaskCanceledException { InnerException: TimeoutException })
        {
            return null;
        }
    }

    public void Dispose() => _http.Dispose();
}
