// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Storage.Log;

/// <summary>
/// Identifies the owner of a log. The identity is stored in every segment, so that a member cannot open another member's log.
/// </summary>
public readonly record struct LogIdentity(ulong ClusterId, MemberId Member);
