// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.RegularExpressions;

namespace Raft.Client.Commands;

/// <summary>Times as people type them, for both the kubectl plugin and the server's commands. Mistakes throw FormatException.</summary>
public static partial class TimeArguments
{
    /// <summary>Returns a text that <see cref="ParseTime"/> accepts, or null for 0, which means that the time is unknown.</summary>
    public static string? Format(long unixMs) => unixMs == 0
        ? null
        : DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);

    /// <summary>Parses a time, or a duration as <c>kubectl logs --since</c> takes it.</summary>
    public static DateTime ParseSince(string text, DateTime now) =>
        Duration().IsMatch(text) ? now - ParseDuration(text) : ParseTime(text, now);

    /// <summary>Parses a time such as <c>5m ago</c>, or one with a date and a time zone.</summary>
    public static DateTime ParseTime(string text, DateTime now)
    {
        var trimmed = text.Trim().ToUpperInvariant().Replace(" UTC", "Z", StringComparison.Ordinal).Replace(',', '.');
        if (trimmed.EndsWith("AGO", StringComparison.Ordinal))
            return now - ParseDuration(text.Trim()[..^3]);
        if (!Timestamp().IsMatch(trimmed) || !DateTimeOffset.TryParse(trimmed, CultureInfo.InvariantCulture, out var time))
            throw new FormatException($"the time '{text}' is ambiguous; write \"5m ago\", or a date and a zone as in {now:s}Z");
        return time.UtcDateTime <= now ? time.UtcDateTime : throw new FormatException($"the time '{text}' is in the future");
    }

    public static TimeSpan ParseDuration(string text) => Duration().Match(text) is { Success: true } match
        ? TimeSpan.FromSeconds(match.Groups["count"].Captures.Zip(match.Groups["unit"].Captures).Sum(part =>
            double.Parse(part.First.Value, CultureInfo.InvariantCulture)
            * part.Second.Value[0] switch { 's' => 1, 'm' => 60, 'h' => 3600, _ => 86_400 }))
        : throw new FormatException($"the duration '{text.Trim()}' is ambiguous; write it as in 90s, 5m, 1h30m or 2d");

    [GeneratedRegex(@"^( *(?<count>[0-9]{1,5}(\.[0-9]+)?) *(?<unit>(second|sec|minute|min|hour|day)s?|[smhd]))+ *$")]
    private static partial Regex Duration();

    [GeneratedRegex(@"^\d{4}-\d\d-\d\d[T ]\d\d:\d\d[\d:.]* ?(Z|[+-]\d\d:?\d\d)$")]
    private static partial Regex Timestamp();
}
