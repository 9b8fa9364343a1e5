// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Lifecycle;

/// <summary>The two moments at which a stopping process, or a member that leaves its cluster, ends calls.</summary>
internal sealed class StopSignals : IDisposable
{
    private readonly CancellationTokenSource _announced;
    private readonly CancellationTokenSource _closed;

    public StopSignals()
        : this(new(), new())
    {
    }

    private StopSignals(CancellationTokenSource announced, CancellationTokenSource closed)
    {
        (_announced, _closed) = (announced, closed);
        (Announced, Closed) = (announced.Token, closed.Token);
    }

    /// <summary>The clients have been asked to leave, so streams and the waits for locks end. All other calls are served.</summary>
    public CancellationToken Announced { get; }

    /// <summary>The member serves no further call, so all that remain end.</summary>
    public CancellationToken Closed { get; }

    /// <summary>Returns signals that follow these, and can also be given sooner.</summary>
    public StopSignals CreateLinked() =>
        new(CancellationTokenSource.CreateLinkedTokenSource(Announced), CancellationTokenSource.CreateLinkedTokenSource(Closed));

    public Task AnnounceAsync() => _announced.CancelAsync();

    public async Task CloseAsync()
    {
        await AnnounceAsync();
        await _closed.CancelAsync();
    }

    public void Dispose()
    {
        _announced.Dispose();
        _closed.Dispose();
    }
}
