// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.RegularExpressions;

namespace Raft.Client.Settings;

/// <summary>Parses sizes as Kubernetes and Go write them: 2Gi and 2GiB are powers of 1,024, and 2G and 2GB are powers of 1,000.</summary>
public static partial class ByteSize
{
    public static long? TryParse(string text)
    {
        if (Pattern().Match(text.ToUpperInvariant()) is not { Success: true, Groups: var parts })
            return null;

        var power = parts["unit"].Success ? 1 + "KMGT".IndexOf(parts["unit"].Value, StringComparison.Ordinal) : 0;
        var unit = Math.Pow(parts["i"].Success ? 1024 : 1000, power);
        var bytes = double.Parse(parts["number"].Value, CultureInfo.InvariantCulture) * unit;
        return bytes is 0 or (>= 1 and <= 1L << 50) ? (long)Math.Round(bytes) : null;
    }

    public static string Format(long bytes) => bytes switch
    {
        >= 1L << 30 => string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1L << 30):0.#} GiB"),
        >= 1L << 20 => string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1L << 20):0.#} MiB"),
        >= 1L << 10 => string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1L << 10):0.#} KiB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytes:N0} B"),
    };

    [GeneratedRegex(@"^\s*(?<number>[0-9]+(\.[0-9]+)?(E\+?[0-9]+)?)\s*((?<unit>[KMGT])(?<i>I)?)?B?\s*$")]
    private static partial Regex Pattern();
}
