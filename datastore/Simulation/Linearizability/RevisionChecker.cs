// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability;

/// <summary>
/// Checks a history using etcd's revisions. Revisions determine the order of all writes, so no search is necessary, and all keys are
/// checked together. The check verifies that this order agrees with real time and explains all responses. A revision that belongs to no
/// write reveals that a write was executed twice.
/// </summary>
/// <remarks>
/// A write with an unknown outcome may account for a revision that no completed write created. Once a read has returned the value of such a
/// write at some revision, all other reads must agree with that revision.
/// </remarks>
public static class RevisionChecker
{
    /// <summary>Checks a history that starts with an empty store.</summary>
    /// <param name="history">The operations in any order. Responses without a revision are ignored.</param>
    /// <param name="firstRevision">The revision of the store before the history. A new etcd cluster starts at revision 1.</param>
    public static Verdict Check(IReadOnlyList<Operation> history, long firstRevision = 1)
    {
        // A serializable read may return a state from before the recorded history. Skip such reads.
        var completed = history
            .Where(
                operation => operation.Response is { Revision: > 0 and var revision }
                    && (revision >= firstRevision || !operation.Request.IsSerializable))
            .ToList();
        return RevisionOrder.EachWriteHasItsOwn(completed)
            ?? RevisionOrder.NoneGoesBack(completed)
            ?? RevisionOrder.EachHasAWrite(history, completed, firstRevision)
            ?? new RevisionReplay(history, completed, firstRevision).Check() as Verdict
            ?? new Verdict.Holds();
    }
}
