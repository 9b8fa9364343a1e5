// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Protocol.Etcd;

namespace Raft.Robustness.Tests.Checks;

/// <summary>
/// Checks lease guarantees. Unless it is revoked, a lease must last for its full TTL, measured from when the grant or renewal was
/// requested. A revoked lease must have no keys. Times are in microseconds on the history clock.
/// </summary>
internal sealed class LeaseHistoryChecker(Action<string> reportViolation)
{
    /// <summary>The prefix of all leased keys. It is followed by the lease ID.</summary>
    public const string Prefix = "lease/";

    private readonly Lock _gate = new();
    private readonly Dictionary<long, Entry> _leases = [];

    public int Count
    {
        get
        {
            lock (_gate)
                return _leases.Count;
        }
    }

    public static string KeyOf(long lease, int number) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{lease}/{number}");

    public static bool IsUnderLease(string key) => key.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Called before a key is attached to a lease.</summary>
    public void OnPut(long lease, string key, string value)
    {
        lock (_gate)
            GetEntry(lease).Puts.Add((key, value));
    }

    /// <summary>Called when a grant or renewal is acknowledged.</summary>
    public void OnRenewed(long lease, long requestedAt, long ttlSeconds)
    {
        lock (_gate)
        {
            var entry = GetEntry(lease);
            entry.Until = Math.Max(entry.Until, requestedAt + (ttlSeconds * 1_000_000));
            if (entry.GoneAt is { } gone)
                VerifyExpired(lease, entry, gone, "was missing");
        }
    }

    /// <summary>Called before the holder revokes a lease. After this call, the lease may disappear at any time.</summary>
    public void OnRevoking(long lease)
    {
        lock (_gate)
            GetEntry(lease).MayBeRevoked = true;
    }

    /// <summary>Called when a revocation is acknowledged.</summary>
    public void OnRevoked(long lease, long revision)
    {
        lock (_gate)
            GetEntry(lease).RevokedAt = revision;
    }

    /// <summary>Called when a client learns that a lease or one of its keys does not exist.</summary>
    public void OnMissing(long lease, long now)
    {
        lock (_gate)
        {
            var entry = GetEntry(lease);
            entry.GoneAt = Math.Min(now, entry.GoneAt ?? long.MaxValue);
            VerifyExpired(lease, entry, now, "is missing");
        }
    }

    /// <summary>Called when a watcher receives events.</summary>
    public void OnEvents(IEnumerable<Event> events, long now)
    {
        foreach (var change in events.Where(change => change.Type == Event.Types.EventType.Delete))
        {
            if (change.Kv.Key.ToStringUtf8() is var key && IsUnderLease(key))
                OnMissing(LeaseOf(key), now);
        }
    }

    /// <summary>Whether a change to a leased key is explained by a client request, or by the lease expiring or being revoked.</summary>
    public bool Explains(Event change)
    {
        var key = change.Kv.Key.ToStringUtf8();
        lock (_gate)
        {
            if (!_leases.TryGetValue(LeaseOf(key), out var entry))
                return false;
            return change.Type == Event.Types.EventType.Delete
                ? entry.Puts.Any(put => put.Key == key) && !(change.Kv.ModRevision > entry.RevokedAt)
                : change.Kv.Lease == LeaseOf(key) && entry.Puts.Contains((key, change.Kv.Value.ToStringUtf8()))
                    && !(change.Kv.ModRevision > entry.RevokedAt);
        }
    }

    /// <summary>
    /// Describes a leased key that, according to the events, still exists at the end of the round. Returns null if there is none.
    /// </summary>
    public static string? FindRemainingKey(IEnumerable<Event> events) =>
        events.Where(change => IsUnderLease(change.Kv.Key.ToStringUtf8())).GroupBy(change => change.Kv.Key).Select(key => key.Last())
            .FirstOrDefault(last => last.Type == Event.Types.EventType.Put) is { } remaining
            ? $"the lease has ended, but no watcher has received the deletion of {WatchRecord.Describe([remaining])}"
            : null;

    private static long LeaseOf(string key) => long.Parse(key.Split('/')[1], CultureInfo.InvariantCulture);

    private void VerifyExpired(long lease, Entry entry, long now, string observation)
    {
        if (entry.MayBeRevoked || entry.IsReported || now >= entry.Until)
            return;
        entry.IsReported = true;
        reportViolation($"lease {lease} was renewed until {entry.Until}, but it or one of its keys {observation} at {now}");
    }

    private Entry GetEntry(long lease)
    {
        if (!_leases.TryGetValue(lease, out var entry))
            _leases.Add(lease, entry = new Entry());
        return entry;
    }

    private sealed class Entry
    {
        public HashSet<(string Key, string Value)> Puts { get; } = [];

        public long Until { get; set; }

        public long? GoneAt { get; set; }

        public bool MayBeRevoked { get; set; }

        public long? RevokedAt { get; set; }

        /// <summary>
        /// Whether a violation has already been reported. This prevents duplicate reports, because all watchers receive the same events.
        /// </summary>
        public bool IsReported { get; set; }
    }
}
