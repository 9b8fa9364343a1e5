// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.History;

/// <summary>A version of a key in the form in which etcd stores it.</summary>
/// <param name="Revision">The revision of the change that created the version.</param>
/// <param name="Sub">The position of the change within its revision.</param>
/// <param name="Pair">An encoded <c>mvccpb.KeyValue</c>. For a tombstone, it contains only the key.</param>
public readonly record struct KeyVersion(long Revision, int Sub, bool IsTombstone, ReadOnlyMemory<byte> Pair);

/// <summary>The numbers of <see cref="KeyVersion"/>s of each kind, and the total length of their pairs.</summary>
public readonly record struct VersionTotals(long Puts, long Tombstones, long PairBytes);
