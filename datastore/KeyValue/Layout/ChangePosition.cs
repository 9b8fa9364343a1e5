// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.KeyValue.Layout;

/// <summary>The position of a change in the history.</summary>
/// <param name="Main">The revision.</param>
/// <param name="Sub">The position within the revision, starting at 0.</param>
[StructLayout(LayoutKind.Sequential, Pack = sizeof(int))] // a compaction holds a million of them
internal readonly record struct ChangePosition(long Main, int Sub) : IComparable<ChangePosition>
{
    /// <summary>The smallest position after this one.</summary>
    public ChangePosition Next => Sub < int.MaxValue ? this with { Sub = Sub + 1 } : new(Main + 1, 0);

    /// <summary>Returns the last possible position in a revision.</summary>
    public static ChangePosition EndOf(long revision) => new(revision, int.MaxValue);

    public bool IsAfter(ChangePosition other) => Main > other.Main || (Main == other.Main && Sub > other.Sub);

    public int CompareTo(ChangePosition other) => Main != other.Main ? Main.CompareTo(other.Main) : Sub.CompareTo(other.Sub);
}
