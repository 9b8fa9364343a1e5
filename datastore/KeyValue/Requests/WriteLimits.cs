// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Requests;

/// <summary>The limits for the cost of one write (see <see cref="WriteFootprint"/>).</summary>
/// <param name="Bytes">The memory that the write may use.</param>
/// <param name="Keys">The number of live keys that the write may read, replace or delete, or null for any number.</param>
/// <param name="DiskBytes">The limit for <see cref="WriteCost.StoredBytes"/>.</param>
public readonly record struct WriteLimits(long Bytes, int? Keys = null, long DiskBytes = long.MaxValue)
{
    /// <summary>A write within these limits takes a few milliseconds. Larger ones are expensive.</summary>
    public static WriteLimits Cheap => new(Bytes: 8 << 20, Keys: 1_000);
}
