// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Leases;

/// <summary>The ID and TTL of a granted lease.</summary>
/// <param name="Id">The lease ID, which is never 0.</param>
/// <param name="TtlSeconds">The granted TTL.</param>
/// <param name="IsRevoking">Whether a batched revocation is in progress (see <see cref="LeaseRevocation"/>).</param>
public readonly record struct GrantedLease(long Id, long TtlSeconds, bool IsRevoking = false);

/// <summary>A lease grant, a revocation batch or a completed revocation.</summary>
/// <param name="Id">The lease ID.</param>
/// <param name="Lease">The lease after the change, or null if it no longer exists.</param>
/// <param name="Revoked">The keys that the change has deleted, if any.</param>
public readonly record struct LeaseChange(long Id, GrantedLease? Lease, RevokedKeys? Revoked = null);
