// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using Raft.Protocol.Etcd;

namespace Raft.Serving.Watching;

/// <summary>
/// The watchers and outgoing messages of one watch stream. Thread-safe, except that only one thread at a time can call
/// <see cref="TryTake"/>.
/// </summary>
public sealed class WatchChannel : IDisposable
{
    private readonly WatchHub _hub;
    private readonly ChannelWatchers _watchers;
    private readonly SendQueue _queue;

    internal WatchChannel(WatchHub hub, ChannelWatchers watchers, SendQueue queue) =>
        (_hub, _watchers, _queue) = (hub, watchers, queue);

    /// <summary>
    /// The number of unsent messages. If there are too many, the caller should apply backpressure by not reading further requests.
    /// </summary>
    public int PendingCount => _queue.Count;

    /// <summary>If this is false, the last messages of all former watchers have been queued.</summary>
    public bool HasWatchers => _watchers.HasWatchers;

    /// <summary>Creates a watcher. If the request is invalid, the client receives a message with the reason, as in etcd.</summary>
    /// <returns>The limit that has refused the watcher, if any.</returns>
    public WatcherLimit Create(WatchCreateRequest request) => _hub.Create(_watchers, request);

    /// <summary>Notifies the client that a watcher could not be created.</summary>
    public void Reject(string reason) => _hub.Reject(_watchers, reason);

    /// <summary>Cancels a watcher. As in etcd, unknown IDs are ignored.</summary>
    public void Cancel(long watchId) => _hub.Cancel(_watchers, watchId);

    /// <summary>Cancels the watchers of the selected ranges.</summary>
    public void CancelWhere(Func<WatchedRange, bool> isSelected, string reason) => _hub.CancelWhere(_watchers, isSelected, reason);

    /// <summary>
    /// Requests a progress notification for all watchers on this channel, with the ID <see cref="WatchMessage.NoWatch"/>. The notification
    /// is sent once every watcher has received all events up to the reported revision.
    /// </summary>
    public void RequestProgress() => _hub.RequestProgress(_watchers);

    /// <summary>
    /// Sends periodic progress notifications to the watchers that requested them and have not received events since the last call.
    /// </summary>
    public void SendProgress() => _hub.SendProgress(_watchers);

    /// <summary>
    /// Dequeues the next message. This call releases the memory reserved for the previous message, so send that message first.
    /// </summary>
    /// <exception cref="IOException">The history cannot be read.</exception>
    /// <exception cref="InvalidDataException">The history is corrupt.</exception>
    /// <exception cref="WatchOverloadException">The member holds too many unsent events.</exception>
    public bool TryTake([NotNullWhen(true)] out WatchMessage? message)
    {
        var isTaken = _queue.TryTake(out message, out var isDrained);
        if (isDrained)
            _hub.Resume(_watchers);
        if (!isTaken)
            _queue.ThrowIfFailed();
        return isTaken;
    }

    /// <summary>Releases the memory of the message that was taken last, without taking another.</summary>
    /// <inheritdoc cref="TryTake" path="/exception"/>
    public void EndRound()
    {
        if (_queue.ReleaseTaken())
            _hub.Resume(_watchers);
        _queue.ThrowIfFailed();
    }

    public void Dispose() => _hub.Close(_watchers);
}
