// SPDX-License-Identifier: Apache-2.0

namespace Raft.Serving.Watching;

/// <summary>The one of the <see cref="WatchLimits"/> that has refused a watcher.</summary>
public enum WatcherLimit
{
    None,
    Watchers,
    WatchedBytes,
    ChannelWatchers,
}
