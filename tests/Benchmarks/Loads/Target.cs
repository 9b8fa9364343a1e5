// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Loads;

/// <summary>The members to which clients send requests.</summary>
internal enum Target
{
    /// <summary>All members, in round-robin order. A single client uses the leader.</summary>
    All,

    /// <summary>Only the leader.</summary>
    Leader,

    /// <summary>The followers, in round-robin order.</summary>
    Followers,
}
