// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace Raft.Operator.Api;

/// <summary>
/// Reads every time that the schema accepts, for example the output of <c>date -Ins</c>, which has a comma. A time outside the years 1 to
/// 9999 becomes the nearest one inside them.
/// </summary>
public sealed partial class TimeConverter : JsonConverter<DateTime>
{
    /// <summary>The format <c>date-time</c> alone accepts any character before the fraction, and trailing text.</summary>
    public const string Pattern =
        "^([0-9]{4})-([0-9]{2}-[0-9]{2})[Tt]([0-9]{2}:[0-9]{2}:[0-9]{2})([.,][0-9]+)?([Zz]|[+-][0-9]{2}:[0-9]{2})$";

    public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (Time().Match(reader.GetString()!) is not { Success: true, Groups: [_, var year, var day, var clock, var fraction, var zone] })
            return JsonSerializer.Deserialize<DateTime>(ref reader, options);
        var local = year.Value == "0000"
            ? DateTime.MinValue
            : DateTime.ParseExact($"{year}-{day}T{clock}", "s", CultureInfo.InvariantCulture);
        var ticks = local.Ticks + Number(fraction.Value.PadRight(8, '0')[1..8]);
        if (zone.Value is [var sign, _, _, ':', _, _] offset)
            ticks += (sign == '-' ? 1 : -1) * ((Number(offset[1..3]) * 60) + Number(offset[4..])) * TimeSpan.TicksPerMinute;
        return new(Math.Clamp(ticks, 0, DateTime.MaxValue.Ticks), DateTimeKind.Utc);

        static long Number(string digits) => long.Parse(digits, CultureInfo.InvariantCulture);
    }

    public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, value, options);

    [GeneratedRegex(Pattern)]
    private static partial Regex Time();
}
