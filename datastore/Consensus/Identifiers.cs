// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Consensus;

/// <summary>
/// A period with at most one leader (Raft paper, §5.1). Terms are numbered consecutively; 0 precedes the first election.
/// </summary>
public readonly record struct Term(ulong Value) : IComparable<Term>
{
    /// <summary>The term before the first election.</summary>
    public static Term Zero => default;

    public Term Next => new(Value + 1);

    public static bool operator <(Term left, Term right) => left.Value < right.Value;

    public static bool operator >(Term left, Term right) => left.Value > right.Value;

    public static bool operator <=(Term left, Term right) => left.Value <= right.Value;

    public static bool operator >=(Term left, Term right) => left.Value >= right.Value;

    public int CompareTo(Term other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>The position of an entry in the log. The first entry has index 1.</summary>
public readonly record struct LogIndex(ulong Value) : IComparable<LogIndex>
{
    /// <summary>The position before the first entry.</summary>
    public static LogIndex Zero => default;

    /// <summary>The next index.</summary>
    public LogIndex Next => new(Value + 1);

    /// <summary>The previous index, or zero if this index is zero.</summary>
    public LogIndex Previous => new(Value == 0 ? 0 : Value - 1);

    public static LogIndex Max(LogIndex left, LogIndex right) => left > right ? left : right;

    public static LogIndex Min(LogIndex left, LogIndex right) => left < right ? left : right;

    public static bool operator <(LogIndex left, LogIndex right) => left.Value < right.Value;

    public static bool operator >(LogIndex left, LogIndex right) => left.Value > right.Value;

    public static bool operator <=(LogIndex left, LogIndex right) => left.Value <= right.Value;

    public static bool operator >=(LogIndex left, LogIndex right) => left.Value >= right.Value;

    public int CompareTo(LogIndex other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>A unique member ID. It is never reused, even after the member has been removed.</summary>
public readonly record struct MemberId(ulong Value) : IComparable<MemberId>
{
    /// <summary>Represents no member, for example when the leader is unknown or no vote has been granted.</summary>
    public static MemberId None => default;

    public int CompareTo(MemberId other) => Value.CompareTo(other.Value);

    /// <summary>Parses a hexadecimal member ID. Returns null if the text is invalid or the ID is 0.</summary>
    public static MemberId? Parse(string? text) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value) && value != 0
            ? new MemberId(value)
            : null;

    /// <summary>Returns the ID in hexadecimal, as etcd prints it.</summary>
    public override string ToString() => Value.ToString("x", CultureInfo.InvariantCulture);
}

/// <summary>
/// Identifies an entry. If two logs contain an entry with the same term and index, they are identical up to that entry (Log
/// Matching; Raft paper, §5.3).
/// </summary>
/// <param name="Term">The term in which a leader created the entry.</param>
/// <param name="Index">The position in the log.</param>
public readonly record struct EntryId(Term Term, LogIndex Index)
{
    /// <summary>The position before the first entry of every log.</summary>
    public static EntryId Zero => default;

    /// <summary>
    /// Compares the last entries of two logs. The log with the later term is more up-to-date; if the terms are equal, the longer log wins
    /// (Raft paper, §5.4.1).
    /// </summary>
    public bool IsAtLeastAsUpToDateAs(EntryId other) =>
        Term > other.Term || (Term == other.Term && Index >= other.Index);

    /// <summary>Formats the ID as <c>index@term</c>.</summary>
    public override string ToString() => $"{Index}@{Term}";
}
