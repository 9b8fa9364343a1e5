// SPDX-License-Identifier: Apache-2.0

using Raft.World.Checks;

namespace Raft.Simulation.Checks;

/// <summary>
/// Checks that no lease expires early. It records how long each lease is guaranteed to exist and when the lease is deleted. Lease IDs are
/// never reused.
/// </summary>
/// <param name="now">The simulated time in milliseconds.</param>
/// <param name="fastestTickMs">The tick interval of the member with the fastest clock.</param>
internal sealed class LeaseChecker(Func<long> now, Func<int> fastestTickMs)
{
    private const int TicksPerSecond = 10;

    private readonly Dictionary<long, (long RequestedAt, long TtlSeconds)> _renewals = [];
    private readonly Dictionary<long, long> _endedAt = [];
    private readonly HashSet<long> _maybeRevoked = [];

    /// <summary>The number of leases that have expired or have been revoked.</summary>
    public int EndedCount => _endedAt.Count;

    /// <summary>
    /// Records a successful grant or renewal. The lease must then exist for its TTL, counted from the time of the request, even if the
    /// leader changes. Any member can be the leader, so the TTL is measured on the fastest clock.
    /// </summary>
    /// <param name="lease">The ID of the lease.</param>
    /// <param name="requestedAt">The time at which the request was sent.</param>
    /// <param name="ttlSeconds">The TTL in the response.</param>
    public void OnRenewed(long lease, long requestedAt, long ttlSeconds)
    {
        _renewals[lease] = (Math.Max(requestedAt, _renewals.GetValueOrDefault(lease).RequestedAt), ttlSeconds);
        if (_endedAt.TryGetValue(lease, out var ended) && !_maybeRevoked.Contains(lease))
        {
            SafetyChecker.Verify(
                ended >= GuaranteedUntil(lease),
                SafetyRule.Lease,
                $"lease {lease} was renewed for {ttlSeconds} s by a request at {requestedAt} ms, but it ended at {ended} ms");
        }
    }

    /// <summary>Called before a client revokes a lease. After this call, the lease may be deleted at any time.</summary>
    public void OnRevoking(long lease) => _maybeRevoked.Add(lease);

    /// <summary>Whether a lease is still guaranteed to exist.</summary>
    public bool MustExist(long lease) => !_maybeRevoked.Contains(lease) && now() < GuaranteedUntil(lease);

    /// <summary>Called the first time that any member applies the expiry or revocation of a lease.</summary>
    public void OnEnded(long lease)
    {
        _endedAt[lease] = now();
        VerifyEnded(lease, "ends");
    }

    /// <summary>Called when a member responds that a lease does not exist.</summary>
    public void CheckMissing(long lease) => VerifyEnded(lease, "is reported as missing");

    private long GuaranteedUntil(long lease) =>
        _renewals.TryGetValue(lease, out var last) ? last.RequestedAt + (last.TtlSeconds * TicksPerSecond * fastestTickMs()) : 0;

    private void VerifyEnded(long lease, string observation) => SafetyChecker.Verify(
        !MustExist(lease), SafetyRule.Lease,
        $"lease {lease} {observation} at {now()} ms, but it was renewed until {GuaranteedUntil(lease)} ms");
}
