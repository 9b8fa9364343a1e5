// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Access;

/// <summary>The users of a cluster with their roles, and its roles with their permissions.</summary>
internal sealed record AccessState(
    bool? IsEnabled, Dictionary<string, IReadOnlyList<string>> Users, Dictionary<string, IReadOnlyList<KeyGrant>> Roles)
{
    /// <summary>Whether a declaration is unreadable. It could be that of any missing user or role, so none may be deleted.</summary>
    public bool IsIncomplete { get; set; }
}

/// <summary>A permission. The keys are hexadecimal, because the end of a prefix need not be valid text.</summary>
internal sealed record KeyGrant(string Key, string End, string Access)
{
    /// <summary>Returns null if the permission selects no key.</summary>
    public static KeyGrant? From(PermissionSpec spec) => spec switch
    {
        { Prefix: "", Key: null, RangeEnd: null } => new("00", "00", spec.Access),
        { Prefix: { } prefix, Key: null, RangeEnd: null } => new(Hex(prefix), EndOf(prefix), spec.Access),
        { Prefix: null, Key: [_, ..] key, RangeEnd: null } => new(Hex(key), "", spec.Access),
        { Prefix: null, Key: [_, ..] key, RangeEnd: { } end } when string.CompareOrdinal(Hex(key), Hex(end)) < 0 =>
            new(Hex(key), Hex(end), spec.Access),
        _ => null,
    };

    /// <summary>Whether this permission allows everything that another one does.</summary>
    public bool Covers(KeyGrant other) => (Access == other.Access || Access == PermissionSpec.ReadWrite)
        && string.CompareOrdinal(Key, other.Key) <= 0
        && (End == "00" || (other.End != "00" && string.CompareOrdinal(other.ExclusiveEnd, ExclusiveEnd) <= 0));

    private string ExclusiveEnd => End.Length == 0 ? $"{Key}00" : End;

    private static string Hex(string text) => Convert.ToHexString(Encoding.UTF8.GetBytes(text));

    private static string EndOf(string prefix)
    {
        var bytes = Encoding.UTF8.GetBytes(prefix);
        bytes[^1]++; // UTF-8 never contains FF
        return Convert.ToHexString(bytes);
    }
}
