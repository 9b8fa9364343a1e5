// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Client.Commands;
using Raft.Protocol;
using Raft.Protocol.V1;

namespace Raft.Server.Limits;

/// <summary>Logs the refusals of each limit, at most once a minute.</summary>
internal sealed class LimitLog
{
    private const int HoldersMax = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    public LimitLog(LimitTable limits, CallerAccounts accounts, TimeProvider time, ILogger<LimitLog> logger)
    {
        foreach (var row in limits.All)
        {
            var throttle = new LogThrottle(Interval, time);
            row.Refused += (limit, user, address) =>
            {
                if (throttle.TryPass() is { } omitted)
                {
                    var holders = accounts.Read().Take(HoldersMax).Select(Describe).DefaultIfEmpty("none");
                    logger.LimitRefused(
                        limit.Name, NameOf(user, address), Describe(limit), limit.Remedy, string.Join("; ", holders), omitted);
                }
            };
        }
    }

    /// <summary>Formats an amount with its unit.</summary>
    public static string Format(long amount, LimitUnit unit) => unit switch
    {
        LimitUnit.Bytes => TenantTables.Bytes(amount),
        LimitUnit.Seconds => $"{amount} s",
        LimitUnit.PercentOfCore => $"{amount}% of a core",
        _ => amount.ToString("N0", CultureInfo.InvariantCulture),
    };

    private static string Describe(Limit limit)
    {
        var (capacity, unit) = (limit.Capacity, limit.Unit);
        return $"Its capacity is {Format(capacity, unit)}"
            + (capacity < limit.Size ? $", because connections have borrowed {Format(limit.Size - capacity, unit)}" : "")
            + (limit.Sharing == Sharing.PerCall ? "" : $", with {Format(limit.Used, unit)} in use");
    }

    private static string Describe(Holding one) =>
        $"{NameOf(one.User, one.Address)} with {one.Connections} connections, {one.Streams} streams, {one.Calls} other calls and "
        + $"{one.Watches} watches ({TenantTables.Bytes(one.Bytes)})";

    private static string NameOf(string? user, string address) => user is null or "" ? address : $"user {KeyText.Of(user)} at {address}";
}
