// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Ordered;

/// <summary>How a store adapts to the free space of its volume.</summary>
/// <param name="FileBytes">The size of small files, which need little space to merge, or null for the usual sizes.</param>
/// <param name="MergeBytes">The largest input of a merge.</param>
/// <param name="MayRunOut">Whether the next flush may find no space, so that a write may have to wait.</param>
/// <param name="SpreadsDeletions">Whether obsolete files may keep their space for a while, which is easier on the disk.</param>
public readonly record struct StoreFit(long? FileBytes, long MergeBytes, bool MayRunOut, bool SpreadsDeletions = false);
