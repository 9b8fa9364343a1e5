// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Raft.Benchmarks.Commands;

/// <summary>Generates the same keys and values for each server. The values resemble JSON, so that they compress about as well.</summary>
[SuppressMessage("Security", "CA5394", Justification = "The data must be the same in each run.")]
internal sealed class SeededData(int seed)
{
    public const string Prefix = "/data/";

    private const int Tenants = 20;
    private const int ValueBytesMin = 50;
    private const int ValueBytesMax = 4_000;

    private static readonly string[] Words =
        ("name namespace labels image status ready version owner created updated replicas port protocol address zone node "
        + "limit request memory volume path policy reason message type running pending enabled default service").Split(' ');

    private readonly Random _random = new(seed);

    public static string TenantPrefix(int tenant) => $"{Prefix}tenant-{tenant}/";

    public string NextKey()
    {
        var prefix = TenantPrefix(_random.Next(Tenants));
        var id = _random.GetHexString(_random.Next(12, 33), lowercase: true);
        return $"{prefix}{NextWord()}/{id}";
    }

    /// <summary>The logarithm of the length is uniform, so most values are small, and the mean is about 900 bytes.</summary>
    public string NextValue()
    {
        var factor = Math.Pow((double)ValueBytesMax / ValueBytesMin, _random.NextDouble());
        return NextValue((int)(ValueBytesMin * factor));
    }

    public string NextValue(int bytes)
    {
        var text = new StringBuilder("{");
        while (text.Length < bytes)
            text.Append('"').Append(NextWord()).Append("\":").Append(NextField()).Append(',');
        return text.ToString(0, bytes);
    }

    private string NextField() => _random.Next(8) switch
    {
        0 => $"\"{_random.GetHexString(16, lowercase: true)}\"",
        1 => $"{_random.Next(10_000)}",
        2 => "true",
        _ => $"\"{NextWord()}\"",
    };

    private string NextWord() => Words[_random.Next(Words.Length)];
}
