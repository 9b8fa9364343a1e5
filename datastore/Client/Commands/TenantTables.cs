// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Google.Protobuf;
using Raft.Client.Settings;
using Raft.Protocol;
using Raft.Protocol.V1;

namespace Raft.Client.Commands;

/// <summary>Presents the responses of <c>raft.v1.Tenants</c>, for both the kubectl plugin and the server's own command.</summary>
public static class TenantTables
{
    private const int BarWidth = 20;

    /// <summary>The columns by which <see cref="Sum"/> can group.</summary>
    public static IReadOnlyList<string> Groups { get; } = ["client", "method", "prefix"];

    /// <summary>Adds up the rows of all members, and sorts them by time.</summary>
    /// <param name="column">One of <see cref="Groups"/>, or null to distinguish all three.</param>
    public static LoadResponse Sum(IReadOnlyCollection<LoadResponse> members, string? column, int limit)
    {
        var sums =
            from row in members.SelectMany(static member => member.Rows)
            group row by (
                Client: column is null or "client" ? row.Client : "*",
                Method: column is null or "method" ? row.Method : "*",
                Prefix: column is null or "prefix" ? row.Prefix : ByteString.CopyFromUtf8("*")) into same
            select new LoadRow
            {
                Client = same.Key.Client,
                Method = same.Key.Method,
                Prefix = same.Key.Prefix,
                RequestsPerSecond = same.Sum(static row => row.RequestsPerSecond),
                BytesPerSecond = same.Sum(static row => row.BytesPerSecond),
                SecondsPerSecond = same.Sum(static row => row.SecondsPerSecond),
                Watches = same.Sum(static row => row.Watches),
                WaitedAt = FindBusiest(same, static row => row.WaitedAt),
                RefusedBy = FindBusiest(same, static row => row.RefusedBy),
            };

        // A watch takes no request time, so its events count as the time for sending them at 100 MB/s.
        var sorted = sums.OrderByDescending(static row => Math.Max(row.SecondsPerSecond, row.BytesPerSecond / 1e8))
            .ThenByDescending(static row => row.Watches);
        var holdings =
            from one in members.SelectMany(static member => member.Holdings)
            group one by (one.User, one.Address) into same
            select new Holding
            {
                User = same.Key.User,
                Address = same.Key.Address,
                Connections = same.Sum(static one => one.Connections),
                Streams = same.Sum(static one => one.Streams),
                Calls = same.Sum(static one => one.Calls),
                Watches = same.Sum(static one => one.Watches),
                Bytes = same.Sum(static one => one.Bytes),
            };
        return new() { Rows = { sorted.Take(limit) }, Holdings = { holdings.OrderByDescending(static one => one.Bytes).Take(limit) } };
    }

    public static string Format(LoadResponse load)
    {
        var rows = Table(
            ["CLIENT", "METHOD", "PREFIX", "REQUESTS/S", "BYTES/S", "MS/S", "WATCHES", "LIMIT"],
            load.Rows.Select(static row => new[]
            {
                KeyText.Of(row.Client), KeyText.Of(row.Method), Name(row.Prefix, "-"), Number(row.RequestsPerSecond, "0.0"),
                Bytes((long)row.BytesPerSecond), Number(row.SecondsPerSecond * 1000, "0.0"), Number(row.Watches),
                row.RefusedBy.Length > 0 ? $"{KeyText.Of(row.RefusedBy)} (refused)"
                    : row.WaitedAt.Length > 0 ? KeyText.Of(row.WaitedAt) : "-",
            }));
        var holdings = Table(
            ["USER", "ADDRESS", "CONNECTIONS", "STREAMS", "CALLS", "WATCHES", "MEMORY"],
            load.Holdings.Select(static one => new[]
            {
                one.User.Length == 0 ? "-" : KeyText.Of(one.User), KeyText.Of(one.Address), Number(one.Connections), Number(one.Streams),
                Number(one.Calls), Number(one.Watches), Bytes(one.Bytes),
            }));
        return load.Holdings.Count == 0 ? rows : $"{rows}\n\n{holdings}";
    }

    public static string Format(UsageResponse usage, bool hasBars)
    {
        var rest = new PrefixUsage
        {
            Keys = usage.Total.Keys - usage.Segments.Sum(static segment => segment.Keys),
            Bytes = usage.Total.Bytes - usage.Segments.Sum(static segment => segment.Bytes),
        };
        var rows = usage.Segments.Select(segment => Row(Name(segment.Prefix, ""), segment, hasBars)).ToList();
        if (rest.Keys > 0)
            rows.Add(Row(usage.IsPartial ? "(others, not all compared)" : "(others)", rest, hasBars));
        var total = usage.Total.Prefix.IsEmpty ? "(total)" : $"(total under {KeyText.Of(usage.Total.Prefix.Span)})";
        rows.Add(Row(total, usage.Total, hasBar: false));
        return Table(["PREFIX", "KEYS", "SIZE", "QUOTA", ""], rows);

        string[] Row(string name, PrefixUsage part, bool hasBar) =>
        [
            name, Number(part.Keys), Bytes(part.Bytes), Describe(part.Quota),
            new string('█', hasBar ? (int)Math.Ceiling(BarWidth * (double)part.Bytes / usage.Total.Bytes) : 0),
        ];
    }

    public static string Format(ListQuotasResponse list) => Table(
        ["PREFIX", "KEYS", "SIZE", "QUOTA"],
        from one in list.Quotas
        select new[] { Name(one.Quota.Prefix, "(all)"), Number(one.Keys), Bytes(one.Bytes), Describe(one.Quota) });

    public static string Bytes(long bytes) => ByteSize.Format(bytes);

    private static string FindBusiest(IEnumerable<LoadRow> rows, Func<LoadRow, string> getLimit) =>
        rows.OrderByDescending(static row => row.SecondsPerSecond).Select(getLimit).FirstOrDefault(static limit => limit.Length > 0, "");

    private static string Describe(Quota? quota) => quota is null
        ? "-"
        : string.Join(", ", new[]
        {
            quota.HasBytes ? Bytes(quota.Bytes) : null, quota.HasKeys ? $"{Number(quota.Keys)} keys" : null,
            quota.WriteRate > 0 ? $"{Bytes(quota.WriteRate)}/s" : null,
        }.OfType<string>());

    private static string Name(ByteString prefix, string empty) => prefix.IsEmpty ? empty : KeyText.Of(prefix.Span);

    private static string Number(double number, string format = "0") => number.ToString(format, CultureInfo.InvariantCulture);

    public static string Table(string[] header, IEnumerable<string[]> rows)
    {
        var lines = rows.Prepend(header).ToList();
        var widths = header.Select((_, column) => lines.Max(line => line[column].Length)).ToList();
        return string.Join('\n', lines.Select(line => string.Join("   ", line.Select((cell, i) => cell.PadRight(widths[i]))).TrimEnd()));
    }
}
