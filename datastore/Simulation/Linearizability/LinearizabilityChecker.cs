// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability;

/// <summary>
/// Checks whether a history is linearizable (Herlihy and Wing, 1990): each operation must appear to take effect on a single store at some
/// instant between its invocation and its return. Keys that are never accessed together are checked separately, which is sufficient because
/// linearizability is a local property (P-compositionality; Horn and Kroening, 2015).
/// </summary>
/// <remarks>
/// If responses contain revisions, the order on each key must agree with them. <see cref="RevisionChecker"/> checks whether
/// revisions are consistent across keys, and whether each revision belongs to a write.
/// </remarks>
public static class LinearizabilityChecker
{
    /// <summary>Checks a history that starts with an empty store.</summary>
    /// <param name="history">The operations in any order.</param>
    /// <param name="configurationsMax">
    /// The maximum number of configurations to examine for a group of keys. If the limit is exceeded, the result is
    /// <see cref="Verdict.Undecided"/>.
    /// </param>
    public static Verdict Check(IReadOnlyList<Operation> history, int configurationsMax = 5_000_000)
    {
        Verdict verdict = new Verdict.Holds();
        foreach (var partition in Partition.Split(history))
        {
            switch (new OrderSearch(partition, configurationsMax).Run())
            {
                case Verdict.Broken broken:
                    return broken;
                case Verdict.Undecided undecided:
                    verdict = undecided;
                    break;
            }
        }
        return verdict;
    }
}
