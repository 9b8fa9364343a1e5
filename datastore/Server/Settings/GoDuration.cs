// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.RegularExpressions;

namespace Raft.Server.Settings;

/// <summary>Parses durations in the syntax of Go's <c>time.ParseDuration</c>, which etcd uses: 90s, 10m, 1h30m, 1.5h.</summary>
internal static partial class GoDuration
{
    private static readonly Dictionary<string, double> UnitSeconds =
        new() { ["ns"] = 1e-9, ["us"] = 1e-6, ["µs"] = 1e-6, ["μs"] = 1e-6, ["ms"] = 1e-3, ["s"] = 1, ["m"] = 60, ["h"] = 3600 };

    /// <returns>Null if the text is not a duration, or if it is negative or longer than two billion seconds.</returns>
    public static TimeSpan? TryParse(string text)
    {
        if (text == "0")
        {
            return TimeSpan.Zero;
        }

        var match = Durations().Match(text);
        var seconds = match.Groups["number"].Captures
            .Zip(match.Groups["unit"].Captures)
            .Sum(part => double.Parse(part.First.ValueSpan, CultureInfo.InvariantCulture) * UnitSeconds[part.Second.Value]);
        return match.Success && seconds <= int.MaxValue ? TimeSpan.FromSeconds(seconds) : null;
    }

    [GeneratedRegex(@"^\+?((?<number>\d+(\.\d*)?|\.\d+)(?<unit>ns|us|µs|μs|ms|s|m|h))+$")]
    private static partial Regex Durations();
}
