// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Raft.Server.Limits;

namespace Raft.Server.Connections;

/// <summary>An open connection to a client port, as a stopping or sick member sees it. It is also a feature of the connection.</summary>
internal sealed class AcceptedConnection(ConnectionContext connection, TimeProvider time)
{
    private readonly IConnectionLifetimeNotificationFeature _lifetime =
        connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>();

    private readonly GracefulConnection _transport = connection.Features.GetRequiredFeature<GracefulConnection>();
    private readonly ConnectionWork _work = connection.Features.GetRequiredFeature<ConnectionAccount>().Work;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _acceptedAt = time.GetTimestamp();

    /// <summary>The last sample that has found progress. Null before the first sample.</summary>
    private (long At, Traffic Traffic)? _progress;

    public TimeSpan Age => time.GetElapsedTime(_acceptedAt);

    /// <summary>Whether the connection waits in the <see cref="Lifecycle.HandshakeHold"/>.</summary>
    public bool IsHeld
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public bool IsRedirected => _lifetime.ConnectionClosedRequested.IsCancellationRequested;

    public Task Ended => _ended.Task;

    /// <summary>Asks the client to reconnect. Its calls in flight continue.</summary>
    public void Redirect() => _lifetime.RequestClose();

    public void ResetSoon() => _ = _transport.ResetSoonAsync();

    public void End() => _ended.SetResult();

    /// <summary>Takes a sample. Returns the time since a sample has found work for the member, or traffic. Not thread-safe.</summary>
    public TimeSpan MeasureSilence()
    {
        var traffic = _transport.Traffic;
        if (_progress is { } last && !_work.IsInProgress && !traffic.HasAdvancedSince(last.Traffic))
            return time.GetElapsedTime(last.At);

        _progress = (time.GetTimestamp(), traffic);
        return TimeSpan.Zero;
    }
}
