// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Connections.Tls;

/// <summary>Applies new revocation lists and CA files to the open connections.</summary>
internal sealed class OpenConnectionCheck(CertificateFiles[] certificates, TimeProvider time) : IHostedService, IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private ITimer? _timer;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _timer = time.CreateTimer(_ => Array.ForEach(certificates, static files => files.CloseRefused()), state: null, Interval, Interval);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _timer?.Dispose();
}
