// SPDX-License-Identifier: Apache-2.0

namespace Raft.Serving.Watching;

/// <summary>
/// The channel has failed because the member holds too many unsent events (see <see cref="WatchLimits.QueuedEventsMax"/>). The client can
/// resume each watch after the last revision that it has received.
/// </summary>
public sealed class WatchOverloadException() : Exception("raftserver: too many pending watch events; resume the watch");
