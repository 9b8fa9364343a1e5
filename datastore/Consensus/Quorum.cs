// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>Quorum calculations. A quorum is a majority of the voters, so any two quorums have a member in common.</summary>
public static class Quorum
{
    public static int Size(int voters) => (voters / 2) + 1;

    /// <summary>Returns the number of voters that can fail without causing quorum loss.</summary>
    public static int Tolerance(int voters) => voters - Size(voters);

    /// <summary>
    /// Returns the highest value that at least <paramref name="quorum"/> members have reached. Sorts the values in place.
    /// </summary>
    internal static ulong Reached(Span<ulong> values, int quorum)
    {
        if (values.Length < quorum)
            return 0;
        values.Sort();
        return values[^quorum];
    }
}
