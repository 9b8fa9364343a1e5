// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability;

/// <summary>
/// The rules of <see cref="RevisionChecker"/> that concern only revisions. Each method returns null if it finds no violation.
/// </summary>
internal static class RevisionOrder
{
    public static Verdict.Broken? EachWriteHasItsOwn(IEnumerable<Operation> completed)
    {
        var writes = new Dictionary<long, Operation>();
        foreach (var operation in completed.Where(operation => operation.Response!.Wrote(operation.Request)))
        {
            if (!writes.TryAdd(operation.Response!.Revision, operation))
                return Broken(
                    "Each write has its own revision", $"two writes have revision {operation.Response.Revision}",
                    writes[operation.Response.Revision], operation);
        }
        return null;
    }

    /// <summary>
    /// Checks that revisions never go backwards. An operation that starts after another has returned must report the same or a higher
    /// revision; a write must report a higher one. Serializable reads are exempt, but their revisions still constrain later operations.
    /// </summary>
    public static Verdict.Broken? NoneGoesBack(IReadOnlyList<Operation> completed)
    {
        var returns = completed.OrderBy(operation => operation.Returned).ToList();
        Operation? latest = null;
        var next = 0;
        foreach (var operation in completed.OrderBy(operation => operation.Invoked))
        {
            for (; returns[next].Returned < operation.Invoked; next++)
            {
                if (latest is null || returns[next].Response!.Revision > latest.Response!.Revision)
                    latest = returns[next];
            }
            if (latest is null || operation.Request.IsSerializable)
                continue;
            var (before, after) = (latest.Response!.Revision, operation.Response!.Revision);
            if (after < before)
                return Broken(
                    "Revisions never decrease",
                    $"a response contains revision {after}, although revision {before} was returned before the request", latest, operation);
            if (after == before && operation.Response.Wrote(operation.Request))
                return Broken(
                    "Each write gets a new revision", $"a write has revision {after}, which was returned before the request", latest,
                    operation);
        }
        return null;
    }

    /// <summary>
    /// Checks that every revision was created by a write. Whenever a revision is returned, each gap up to that revision must be
    /// attributable to a separate, already sent write with an unknown outcome.
    /// </summary>
    public static Verdict.Broken? EachHasAWrite(IReadOnlyList<Operation> history, IReadOnlyList<Operation> completed, long firstRevision)
    {
        var sent = history
            .Where(
                operation => operation.Response is null or { Revision: 0 }
                    && operation.Request.Then.Concat(operation.Request.Else).Any(step => step is not KeyStep.Get))
            .Select(operation => operation.Invoked).Order().ToList();
        var writes = completed.Count(operation => operation.Response!.Wrote(operation.Request));
        var candidates = sent.Count;
        var earliestReturn = long.MaxValue;
        // Iterate in descending order: by the time a revision is returned, all lower revisions must already exist.
        foreach (var operation in completed
            .OrderByDescending(operation => operation.Response!.Revision)
            .ThenBy(operation => operation.Response!.Wrote(operation.Request)))
        {
            earliestReturn = Math.Min(earliestReturn, operation.Returned);
            while (candidates > 0 && sent[candidates - 1] > earliestReturn)
                candidates--;
            var revision = operation.Response!.Revision;
            var wrote = operation.Response.Wrote(operation.Request);
            if (wrote ? revision <= firstRevision : revision < firstRevision)
                return Broken(
                    "Revisions start with the first revision of the store",
                    $"a response contains revision {revision}, but the store started with {firstRevision}", operation);
            var unaccounted = revision - firstRevision - writes;
            if (unaccounted > candidates)
            {
                return Broken(
                    "Each revision belongs to a write",
                    $"up to revision {revision}, {unaccounted} revisions belong to no completed write, but only {candidates} writes with "
                    + "unknown outcomes had been sent: "
                        + "a write was executed twice, or the store has made a change without a request",
                    operation);
            }
            writes -= wrote ? 1 : 0;
        }
        return null;
    }

    public static Verdict.Broken Broken(string rule, string explanation, params Operation[] operations) => new(new HistoryViolation(
        rule, [.. operations.SelectMany(operation => operation.Request.Keys).Distinct()], explanation,
        [.. operations.OrderBy(operation => operation.Invoked)]));
}
