// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability.Tests;

/// <summary>
/// Checks linearizability directly from its definition. It tries every order that is consistent with real time and every subset of the
/// operations with unknown outcomes.
/// </summary>
internal static class BruteForce
{
    public static bool IsLinearizable(IReadOnlyList<Operation> history) => HasOrder([.. history], new SequentialStore());

    private static bool HasOrder(List<Operation> rest, SequentialStore store)
    {
        if (rest.TrueForAll(operation => operation.Response is null))
            return true;
        foreach (var operation in rest.Where(operation => !rest.Exists(other => other.Returned < operation.Invoked)))
        {
            var after = store.Clone();
            if (Agrees(operation.Response, after.Execute(operation.Request))
                && HasOrder([.. rest.Where(other => !ReferenceEquals(other, operation))], after))
                return true;
        }
        return false;
    }

    /// <summary>Whether a recorded response, which may omit fields, is consistent with the complete response.</summary>
    private static bool Agrees(Response? response, Response full)
    {
        if (response is null)
            return true;
        return response.Succeeded == full.Succeeded
            && (response.Revision == 0 || response.Revision == full.Revision)
            && response.Results.Zip(full.Results).All(pair =>
                pair.First.Deleted == pair.Second.Deleted && Agrees(pair.First.Seen, pair.Second.Seen!.Value));
    }

    private static bool Agrees(Observation? seen, Observation full) =>
        seen is not { } known
        || (known.Value == full.Value
            && (known.Version ?? full.Version) == full.Version
            && (known.ModRevision ?? full.ModRevision) == full.ModRevision);
}
