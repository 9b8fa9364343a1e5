// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.RegularExpressions;
using Raft.Operator.Api;

namespace Raft.Operator.Plugin.Runtime;

internal static partial class TimeText
{
    public static string Format(DateTime? time) =>
        time?.ToUniversalTime().ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture) ?? "-";

    public static string Format(RecoverableRangeStatus? range) => range?.From is null ? "-" : $"{Format(range.From)} to {Format(range.To)}";

    /// <summary>Parses a time such as <c>5m ago</c>, or one with a date and a time zone.</summary>
    public static DateTime ParseTime(string text, DateTime now)
    {
        var trimmed = text.Trim().ToUpperInvariant().Replace(" UTC", "Z", StringComparison.Ordinal);
        if (trimmed.EndsWith("AGO", StringComparison.Ordinal))
            return now - ParseDuration(text.Trim()[..^3]);
        if (!Timestamp().IsMatch(trimmed) || !DateTimeOffset.TryParse(trimmed, CultureInfo.InvariantCulture, out var time))
            throw new PluginException($"the time '{text}' is ambiguous; write \"5m ago\", or a date and a zone as in {Format(now)}");
        return time.UtcDateTime <= now ? time.UtcDateTime : throw new PluginException($"the time '{text}' is in the future");
    }

    public static TimeSpan ParseDuration(string text) => Duration().Match(text) is { Success: true } match
        ? TimeSpan.FromSeconds(match.Groups["count"].Captures.Zip(match.Groups["unit"].Captures).Sum(part =>
            double.Parse(part.First.Value, CultureInfo.InvariantCulture)
            * part.Second.Value[0] switch { 's' => 1, 'm' => 60, 'h' => 3600, _ => 86_400 }))
        : throw new PluginException($"the duration '{text.Trim()}' is ambiguous; write it as in 90s, 5m, 1h30m or 2d");

    [GeneratedRegex(@"^( *(?<count>[0-9]{1,5}(\.[0-9]+)?) *(?<unit>(second|sec|minute|min|hour|day)s?|[smhd]))+ *$")]
    private static partial Regex Duration();

    [GeneratedRegex(@"^\d{4}-\d\d-\d\d[T ]\d\d:\d\d[\d:.]* ?(Z|[+-]\d\d:?\d\d)$")]
    private static partial Regex Timestamp();
}
