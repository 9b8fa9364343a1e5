// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.World;

/// <summary>
/// The input that fully determines a run. The text form is the URL fragment of a lab link, for example
/// <c>v=1&amp;members=3&amp;seed=1&amp;rule=half-quorum&amp;do=10+timeout+1,1000+put+a&amp;at=2500</c>.
/// </summary>
/// <param name="Members">The number of initial voters.</param>
/// <param name="Seed">Determines the network delays and the election timeouts.</param>
/// <param name="Rule">The ID of the broken rule, or an empty string.</param>
/// <param name="Script">The actions, ordered by time.</param>
/// <param name="Until">The time at which the run ends, in milliseconds.</param>
internal sealed record Scenario(int Members, ulong Seed, string Rule, IReadOnlyList<ScriptAction> Script, long Until)
{
    public const int MembersMax = 7;

    private const string Version = "1";

    /// <exception cref="FormatException">The text is not a valid link.</exception>
    public static Scenario Parse(string link)
    {
        var fields = link.TrimStart('#').Split('&', StringSplitOptions.RemoveEmptyEntries)
            .Select(static field => field.Split('=', 2))
            .ToDictionary(static field => field[0],
                static field => field.Length > 1 ? Uri.UnescapeDataString(field[1].Replace('+', ' ')) : "");
        if (fields.GetValueOrDefault("v", Version) is var version && version != Version)
            throw new FormatException($"unsupported version '{version}' of a link: this page supports version {Version}");
        return new(
            (int)Math.Max(1, Number(fields, "members", 3, MembersMax)),
            (ulong)Number(fields, "seed", 1, int.MaxValue),
            fields.GetValueOrDefault("rule", ""),
            ScriptAction.ParseScript(fields.GetValueOrDefault("do", "")),
            Number(fields, "at", 0, ScriptAction.TimeMax));
    }

    public override string ToString()
    {
        var rule = Rule.Length > 0 ? $"&rule={Rule}" : "";
        var script = Script.Count > 0 ? $"&do={string.Join(',', Script).Replace(' ', '+')}" : "";
        return string.Create(CultureInfo.InvariantCulture, $"v={Version}&members={Members}&seed={Seed}{rule}{script}&at={Until}");
    }

    private static long Number(Dictionary<string, string> fields, string name, long otherwise, long max)
    {
        if (!fields.TryGetValue(name, out var text))
            return otherwise;
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max
            ? number
            : throw new FormatException($"invalid value '{text}' of '{name}': expected a number up to {max}");
    }
}
