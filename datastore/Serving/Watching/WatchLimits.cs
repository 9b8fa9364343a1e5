// SPDX-License-Identifier: Apache-2.0

namespace Raft.Serving.Watching;

public sealed record WatchLimits
{
    /// <summary>A change that matches more watchers than this is wide. Sending it must not delay the events of other changes.</summary>
    public const int NarrowWatchersMax = 64;

    /// <summary>The maximum number of watchers on this member.</summary>
    public int WatchersMax { get; init; } = 1_000_000;

    /// <summary>The maximum total size of all watched keys and range ends, in bytes.</summary>
    public long WatchedBytesMax { get; init; } = 64L * 1024 * 1024;

    public int ChannelWatchersMax { get; init; } = 1_000_000;

    /// <summary>The maximum size of a channel's unsent events, in bytes. Beyond this limit, its watchers become unsynced.</summary>
    public int ChannelBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// The maximum total size of unsent events across all channels, in bytes. Beyond this limit, <see cref="ReducedChannelBytesMax"/>
    /// applies to each channel.
    /// </summary>
    public long QueuedBytesMax { get; init; } = 128L * 1024 * 1024;

    /// <summary>
    /// The maximum size of a channel's unsent events while <see cref="QueuedBytesMax"/> is exceeded, in bytes. It must be positive, so that
    /// responsive clients keep making progress, regardless of the number of slow consumers.
    /// </summary>
    public int ReducedChannelBytesMax { get; init; } = 16 * 1024;

    /// <summary>
    /// The maximum number of unsent events across all channels. The byte limits are not sufficient, because a channel always accepts one
    /// complete revision. Beyond this limit, <see cref="ReducedChannelEventsMax"/> applies to each channel.
    /// </summary>
    public long QueuedEventsMax { get; init; } = 8_000_000;

    /// <summary>
    /// The maximum number of a channel's unsent events while <see cref="QueuedEventsMax"/> is exceeded. A channel that would exceed this
    /// limit fails.
    /// </summary>
    public int ReducedChannelEventsMax { get; init; } = 1_000;

    /// <summary>
    /// The maximum number of matches (pairs of an event and a watcher) that are staged at once. If a revision has more matches, its
    /// watchers read it from the history in smaller groups.
    /// </summary>
    public int MatchesMax { get; init; } = 1_000_000;

    /// <summary>
    /// The maximum size of the large previous values that a watcher receives for one revision, in bytes. A delete does not load them, so
    /// they can exceed the memory.
    /// </summary>
    public long PreviousBytesMax { get; init; } = 1L << 30;

    /// <summary>The maximum size of a queued message, in bytes. Further events go into the next message.</summary>
    public int MessageBytesMax { get; init; } = 512 * 1024;

    /// <summary>
    /// The maximum size of events that have not been dispatched, in bytes. Beyond this limit, all watchers become unsynced.
    /// </summary>
    public long PublishedBytesMax { get; init; } = 64L * 1024 * 1024;

    /// <summary>
    /// The number of changes that one step of <see cref="WatchHub.CatchUp"/> reads. A step may exceed this limit to avoid splitting a
    /// revision.
    /// </summary>
    public int CatchUpChangesMax { get; init; } = 1000;
}
