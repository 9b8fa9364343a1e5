// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Raft.Consensus;

namespace Raft.Transport.Connections;

/// <summary>
/// Moves the links to one peer to the current certificates of both sides. A revocation closes connections at once, and the writes that
/// were forwarded on them would be left without a result.
/// </summary>
/// <remarks>
/// A peer with a new certificate renews its own links. So each of its incoming connections is a reason to probe it, and the protocol needs
/// no message for this. Snapshots have their own connections, which stay until the transfer has ended.
/// </remarks>
internal sealed class ConnectionRenewal : IAsyncDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private readonly MemberId _peer;
    private readonly Func<IReadOnlyList<PeerRoute>> _getRoutes;
    private readonly IRenewableLink[] _links;
    private readonly PeerOptions _options;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _loop;
    private volatile bool _isProbeDue;
    private string? _lastError;

    public ConnectionRenewal(
        MemberId peer, Func<IReadOnlyList<PeerRoute>> getRoutes, IRenewableLink[] links, PeerOptions options, ILogger logger)
    {
        (_peer, _getRoutes, _links, _options, _logger) = (peer, getRoutes, links, options, logger);
        _loop = options.GetCertificateVersion is { } getVersion ? Task.Run(() => RunAsync(getVersion)) : Task.CompletedTask;
    }

    public void NotifyConnected() => _isProbeDue = true;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task RunAsync(Func<int> getVersion)
    {
        var known = getVersion();
        while (true)
        {
            await Task.Delay(CheckInterval, _stop.Token).ConfigureAwait(false);
            var version = getVersion();
            if (version == known && !_isProbeDue)
                continue;

            known = version;
            _isProbeDue = false;
            if (!await TryRenewAsync().ConfigureAwait(false))
            {
                _isProbeDue = true;
                await Task.Delay(RetryDelay, _stop.Token).ConfigureAwait(false);
            }
        }
    }

    private async Task<bool> TryRenewAsync()
    {
        try
        {
            await RenewAsync().ConfigureAwait(false);
            _lastError = null;
            return true;
        }
        catch (Exception error) when (error is SocketException or TimeoutException)
        {
            // The peer is unreachable, which its links report. That says nothing about the certificates.
            return false;
        }
        catch (Exception error) when (!_stop.IsCancellationRequested)
        {
            if (error.Message != _lastError)
                TransportLog.NotRenewed(_logger, _peer, error.Message);
            _lastError = error.Message;
            return false;
        }
    }

    private async Task RenewAsync()
    {
        var hasTlsConnection = Array.Exists(_links, static link => link.Certificates is not (null or ""));
        if (!hasTlsConnection || _getRoutes() is not [var route, ..])
            return;

        var current = await PeerDialer.ProbeCertificatesAsync(route, _options, _stop.Token).ConfigureAwait(false);
        var outdated = Array.FindAll(_links, link => link.Certificates is { } used && used != current);
        await Task.WhenAll(outdated.Select(link => link.RenewAsync(_stop.Token))).ConfigureAwait(false);
        if (outdated.Length > 0)
            TransportLog.Renewed(_logger, _peer);
    }
}
