// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.RegularExpressions;
using Raft.Consensus;

namespace Raft.World;

/// <summary>
/// A script action, such as <c>1000 cut 1 / 2 3</c>: the simulated time in milliseconds, a verb and its arguments.
/// <see cref="Cluster.Act"/> lists the verbs. Scripts come from untrusted links, so all arguments are validated.
/// </summary>
internal sealed partial record ScriptAction(long At, string Verb, IReadOnlyList<string> Arguments)
{
    public const long TimeMax = 600_000;

    private const int ActionsMax = 500;

    /// <exception cref="FormatException">The text is not a list of actions.</exception>
    public static IReadOnlyList<ScriptAction> ParseScript(string script)
    {
        var actions = script.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(Parse).ToList();
        if (actions.Count > ActionsMax)
            throw new FormatException($"a script must contain at most {ActionsMax} actions, got {actions.Count}");
        return [.. actions.OrderBy(static action => action.At)];
    }

    public static ScriptAction Parse(string text)
    {
        var words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words.Length < 2 || !long.TryParse(words[0], NumberStyles.None, CultureInfo.InvariantCulture, out var at) || at > TimeMax)
            throw new FormatException($"invalid action '{text}': expected a time in milliseconds, up to {TimeMax}, and a verb");
        if (Array.Find(words, static word => !Word().IsMatch(word)) is { } invalid)
            throw new FormatException($"invalid word '{invalid}' in '{text}'");
        return new(at, words[1], words[2..]);
    }

    /// <summary>Parses the argument at the given position as a member ID.</summary>
    public MemberId Member(int position = 0) => new(Number(position));

    public ulong Number(int position) =>
        position < Arguments.Count && ulong.TryParse(Arguments[position], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new FormatException($"invalid action '{this}': expected a number as argument {position + 1}");

    public ulong NumberOr(int position, ulong otherwise) => position < Arguments.Count ? Number(position) : otherwise;

    /// <summary>Returns the members on each side of the <c>/</c> or <c>&gt;</c> separator.</summary>
    public (HashSet<MemberId> From, HashSet<MemberId> To, bool IsOneWay) Sides()
    {
        var separator = Arguments.ToList().FindIndex(static word => word is "/" or ">");
        if (separator < 0)
            throw new FormatException($"invalid action '{this}': expected members on both sides of '/' or '>'");
        HashSet<MemberId> MembersIn(int from, int to) => [.. Enumerable.Range(from, to - from).Select(Member)];
        return (MembersIn(0, separator), MembersIn(separator + 1, Arguments.Count), Arguments[separator] == ">");
    }

    public override string ToString() => string.Join(' ', [At.ToString(CultureInfo.InvariantCulture), Verb, .. Arguments]);

    [GeneratedRegex("^([A-Za-z0-9-]{1,24}|/|>)$")]
    private static partial Regex Word();
}
