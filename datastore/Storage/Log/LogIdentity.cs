// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Storage.Log;

/// <summary>Identifies the owner of a log. It is stored in every segment, so that a member cannot open another member's log.</summary>
/// <param name="ClusterId">The cluster ID.</param>
/// <param name="Member">The member ID.</param>
public readonly record struct LogIdentity(ulong ClusterId, MemberId Member);
