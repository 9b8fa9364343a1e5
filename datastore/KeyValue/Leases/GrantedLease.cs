// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Leases;

/// <summary>The ID and TTL of a granted lease.</summary>
/// <param name="Id">The lease ID, which is never 0.</param>
/// <param name="TtlSeconds">The granted TTL.</param>
public readonly record struct GrantedLease(long Id, long TtlSeconds);

/// <summary>A lease grant or revocation.</summary>
/// <param name="Lease">The lease. Its TTL is only set for grants.</param>
/// <param name="IsGranted">Whether the lease was granted. Otherwise, it was revoked.</param>
public readonly record struct LeaseChange(GrantedLease Lease, bool IsGranted);
