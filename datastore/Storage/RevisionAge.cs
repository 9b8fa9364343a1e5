// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage;

/// <summary>The store had reached a revision at least this long ago. Only time during which the member was running counts.</summary>
public readonly record struct RevisionAge(long Revision, long Milliseconds);
