// SPDX-License-Identifier: Apache-2.0

namespace Raft.Serving.Watching;

/// <summary>A message to a watching client. It corresponds to etcd's <c>WatchResponse</c>, but its events are already encoded.</summary>
public sealed class WatchMessage
{
    /// <summary>
    /// The watch ID used in messages that apply to all watchers on a channel or report that a watcher could not be created.
    /// </summary>
    public const long NoWatch = -1;

    private readonly List<byte[]> _events = [];

    /// <summary>The ID of the watcher, or <see cref="NoWatch"/>.</summary>
    public required long WatchId { get; init; }

    /// <summary>The revision for the response header. The client has received all events up to this revision.</summary>
    public long Revision { get; internal set; }

    public bool IsCreated { get; init; }

    /// <summary>Whether the watcher was canceled. If so, this is the watcher's last message.</summary>
    public bool IsCanceled { get; init; }

    /// <summary>
    /// The oldest revision at which a new watcher can start. Set only if the watcher was canceled because its next revision had already
    /// been compacted.
    /// </summary>
    public long CompactRevision { get; init; }

    /// <summary>The reason for the cancellation, worded as in etcd.</summary>
    public string CancelReason { get; init; } = "";

    /// <summary>Whether the client accepts a response in several fragments.</summary>
    public bool MayFragment { get; init; }

    /// <summary>The events, each encoded as a <c>WatchResponse.events</c> field including its tag.</summary>
    public IReadOnlyList<byte[]> Events => _events;

    /// <summary>The size of the events, in bytes.</summary>
    public int EventBytes { get; private set; }

    /// <summary>The keys that the watcher watches, or null if the message has no events.</summary>
    public WatchedRange? Range => Watcher?.Range;

    /// <summary>The watcher that receives the events, or null if the message has no events.</summary>
    internal Watcher? Watcher { get; init; }

    /// <summary>Whether the message is complete. If so, later events go into a new message.</summary>
    internal bool IsClosed { get; private set; }

    internal void Close() => IsClosed = true;

    internal void Add(byte[] encodedEvent, long revision)
    {
        _events.Add(encodedEvent);
        EventBytes += encodedEvent.Length;
        Revision = revision;
    }

    internal void Append(WatchMessage next)
    {
        _events.AddRange(next._events);
        EventBytes += next.EventBytes;
        Revision = next.Revision;
    }
}
