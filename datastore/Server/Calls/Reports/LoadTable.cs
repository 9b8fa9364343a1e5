// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Google.Protobuf;
using Raft.KeyValue.Tenants;
using Raft.Protocol.V1;
using Raft.Server.Limits;

namespace Raft.Server.Calls.Reports;

/// <summary>Identifies a row of the <see cref="LoadTable"/>.</summary>
internal readonly record struct LoadKey(string Client, string Method, ByteString Prefix)
{
    private const int PrefixBytesMax = 128;

    /// <summary>Keeps the first two segments of the key, which for Kubernetes are the tenant and the resource.</summary>
    public static LoadKey Of(string client, string method, ByteString key)
    {
        var head = key.Memory[..Math.Min(key.Length, PrefixBytesMax)].Span;
        var first = Prefixes.EndOfSegment(head, 0);
        return new(client, method, ByteString.CopyFrom(head[..Math.Max(first, Prefixes.EndOfSegment(head, first))]));
    }

    /// <summary>Clients choose the prefix, so its hash must be seeded.</summary>
    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.Add(Client);
        hash.Add(Method);
        hash.AddBytes(Prefix.Span);
        return hash.ToHashCode();
    }
}

/// <summary>The recent load on this member, in bounded memory. It covers the current period and the previous one. Thread-safe.</summary>
internal sealed class LoadTable(TimeProvider time)
{
    /// <summary>The number of detailed rows in a period. There can be as many again without a prefix.</summary>
    public const int RowsMax = 4_096;

    public static readonly TimeSpan PeriodLength = TimeSpan.FromSeconds(30);

    private static readonly ByteString Any = ByteString.CopyFromUtf8("*");

    private readonly Lock _lock = new();

    /// <summary>The limit on watchers bounds these rows.</summary>
    private readonly Dictionary<LoadKey, long> _watches = [];

    private volatile Period _current = new(time.GetTimestamp());
    private Period? _previous;

    public void Add(LoadKey key, long requests, long bytes, TimeSpan duration, CallLimits? limits = null)
    {
        var sums = GetPeriod().Find(key);
        Interlocked.Add(ref sums.Requests, requests);
        Interlocked.Add(ref sums.Bytes, bytes);
        Interlocked.Add(ref sums.Ticks, duration.Ticks);
        if (limits is not null)
        {
            sums.AddLimits(limits.RefusedBy, limits.WaitedAt, limits.Waited);
        }
    }

    public void AddWatches(LoadKey key, int change)
    {
        lock (_lock)
        {
            if ((_watches[key] = _watches.GetValueOrDefault(key) + change) == 0)
            {
                _watches.Remove(key);
            }
        }
    }

    public IEnumerable<LoadRow> Read()
    {
        GetPeriod();
        var merged = new Period(started: 0);
        lock (_lock)
        {
            var seconds = Math.Max(1, time.GetElapsedTime((_previous ?? _current).Started).TotalSeconds);
            foreach (var (key, sums) in _current.Rows.Concat(_previous?.Rows ?? []))
            {
                var total = merged.Find(key);
                total.Requests += sums.Requests;
                total.Bytes += sums.Bytes;
                total.Ticks += sums.Ticks;
                total.AddLimits(sums.RefusedBy, sums.WaitedAt, sums.LongestWait);
            }

            foreach (var (key, watches) in _watches)
            {
                merged.Find(key).Watches += watches;
            }

            return merged.Rows.Select(row => new LoadRow
            {
                Client = row.Key.Client,
                Method = row.Key.Method,
                Prefix = row.Key.Prefix,
                RequestsPerSecond = row.Value.Requests / seconds,
                BytesPerSecond = row.Value.Bytes / seconds,
                SecondsPerSecond = TimeSpan.FromTicks(row.Value.Ticks).TotalSeconds / seconds,
                Watches = row.Value.Watches,
                WaitedAt = row.Value.WaitedAt?.Name ?? "",
                RefusedBy = row.Value.RefusedBy?.Name ?? "",
            });
        }
    }

    private Period GetPeriod()
    {
        var current = _current;
        if (time.GetElapsedTime(current.Started) is var age && age < PeriodLength)
        {
            return current;
        }

        lock (_lock)
        {
            if (_current == current)
            {
                (_previous, _current) = (age < 2 * PeriodLength ? current : null, new(time.GetTimestamp()));
            }

            return _current;
        }
    }

    private sealed class Period(long started)
    {
        private int _count;

        public long Started => started;

        public ConcurrentDictionary<LoadKey, Sums> Rows { get; } = [];

        /// <summary>A full table gives up the prefix before the client, so that a client with many prefixes cannot hide another.</summary>
        public Sums Find(LoadKey key) =>
            Find(key, RowsMax) ?? Find(key with { Prefix = Any }, 2 * RowsMax) ?? Find(new("*", "*", Any), int.MaxValue)!;

        private Sums? Find(LoadKey key, int rowsMax)
        {
            if (Rows.TryGetValue(key, out var sums) || Volatile.Read(ref _count) >= rowsMax)
            {
                return sums;
            }

            Interlocked.Increment(ref _count);
            return Rows.GetOrAdd(key, new Sums());
        }
    }

    private sealed class Sums
    {
        public long Requests;
        public long Bytes;
        public long Ticks;
        public long Watches;
        public Limit? RefusedBy;
        public Limit? WaitedAt;
        public TimeSpan LongestWait;

        /// <summary>It needs no lock, because the loser of a race would have named a limit that a call has met, too.</summary>
        public void AddLimits(Limit? refusedBy, Limit? waitedAt, TimeSpan waited)
        {
            RefusedBy = refusedBy ?? RefusedBy;
            if (waited > LongestWait)
            {
                (WaitedAt, LongestWait) = (waitedAt, waited);
            }
        }
    }
}
