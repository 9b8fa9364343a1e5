// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Sessions;

/// <summary>
/// Limits for client sessions. The state machine enforces them, so they must be the same on all members. They are therefore not
/// configurable, and changing a limit requires a new state machine version.
/// </summary>
/// <remarks>
/// A request that would exceed a limit is rejected before it has any effect. Sessions and responses are never evicted, because a retry may
/// need them.
/// </remarks>
internal sealed record SessionLimits
{
    public static readonly SessionLimits Default = new();

    /// <summary>The TTL that is used if the client does not request one.</summary>
    public long DefaultTtlMs { get; init; } = 5 * 60 * 1000;

    /// <summary>The minimum TTL. It must exceed the clock skew between members.</summary>
    public long SmallestTtlMs { get; init; } = 1000;

    /// <summary>The maximum TTL.</summary>
    public long LargestTtlMs { get; init; } = 24 * 60 * 60 * 1000;

    /// <summary>The maximum number of open sessions.</summary>
    public int SessionsMax { get; init; } = 4096;

    /// <summary>
    /// How far the session clock must be ahead of the proposer's clock before it is corrected. The correction only happens once the session
    /// limit has been reached (see <see cref="SessionTable"/>).
    /// </summary>
    public long ClockLeadMaxMs { get; init; } = 10 * 60 * 1000;

    /// <summary>The maximum number of stored responses per session.</summary>
    public int ResponsesMax { get; init; } = 128;

    /// <summary>The limit on a session's stored responses, in bytes. At this limit, new requests in the session are rejected.</summary>
    public long SessionBytesMax { get; init; } = 1024 * 1024;

    /// <summary>
    /// The limit on the stored responses across all sessions, in bytes. At this limit, new requests in any session are rejected.
    /// </summary>
    public long TotalBytesMax { get; init; } = 256L * 1024 * 1024;

    /// <summary>The maximum size of a stored response, in bytes. For a larger response, only the revision is stored.</summary>
    public int ResponseBytesMax { get; init; } = 3 * 512 * 1024;

    /// <summary>The maximum number of sessions that one command checks for expiry. Later commands check the remaining ones.</summary>
    public int ExpiriesPerCommand { get; init; } = 8;
}
