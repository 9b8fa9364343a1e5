// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Lifecycle;

/// <summary>The two moments at which a stopping process ends calls.</summary>
internal sealed class StopSignals : IDisposable
{
    private readonly CancellationTokenSource _announced = new();
    private readonly CancellationTokenSource _closed = new();

    public StopSignals() => (Announced, Closed) = (_announced.Token, _closed.Token);

    /// <summary>The clients have been asked to leave, so streams and waiting calls end. Calls in flight are served.</summary>
    public CancellationToken Announced { get; }

    /// <summary>The member serves no further call, so it no longer waits for the rest of a request.</summary>
    public CancellationToken Closed { get; }

    public void Announce() => _announced.Cancel();

    public void Close() => _closed.Cancel();

    public void Dispose()
    {
        _announced.Dispose();
        _closed.Dispose();
    }
}
