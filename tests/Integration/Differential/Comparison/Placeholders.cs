// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Differential.Tests.Comparison;

/// <summary>
/// Sentinel numbers for values that are unknown until a request is sent. They allow a sequence to be represented as plain data, which can
/// be generated, shrunk and replayed. The sentinels are far outside the range of ordinary values.
/// </summary>
internal static class Placeholders
{
    /// <summary>The ID of the connected member.</summary>
    public const ulong OwnMember = Members;

    /// <summary>The ID of a member that does not exist.</summary>
    public const ulong NoMember = 4711;

    private const long Revisions = 1L << 60;
    private const long Leases = 1L << 61;
    private const ulong Members = 1UL << 62;
    private const long OffsetMax = 1 << 20;

    /// <summary>The current revision plus an offset.</summary>
    public static long Revision(long offset) => Revisions + offset;

    /// <summary>The nth server-assigned lease ID in the current sequence.</summary>
    public static long Lease(int number) => Leases + number;

    public static bool IsRevision(long value, out long offset) => IsNear(value, Revisions, out offset);

    public static bool IsLease(long value) => IsNear(value, Leases, out _);

    /// <summary>Formats a number for reports.</summary>
    public static string Text(object number) => number switch
    {
        long value when IsRevision(value, out var offset) => "now" + offset.ToString("+0;-0;''", CultureInfo.InvariantCulture),
        long value when IsNear(value, Leases, out var slot) => "lease#" + slot.ToString(CultureInfo.InvariantCulture),
        OwnMember => "own",
        _ => Convert.ToString(number, CultureInfo.InvariantCulture)!,
    };

    private static bool IsNear(long value, long symbol, out long offset)
    {
        offset = value - symbol;
        return Math.Abs(offset) <= OffsetMax;
    }
}
