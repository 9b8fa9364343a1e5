// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;

namespace Raft.Linearizability;

/// <summary>The response to a request.</summary>
/// <param name="Succeeded">Whether all comparisons were true. Always true for a request without comparisons.</param>
/// <param name="Revision">
/// The header revision: the new revision for a write, or the current revision for other requests. 0 if unknown.
/// </param>
/// <param name="Results">The results of the executed steps.</param>
public sealed record Response(bool Succeeded, long Revision, ImmutableArray<StepResult> Results)
{
    /// <summary>The response to a single get, with the key-value pair or <see cref="Observation.Absent"/>.</summary>
    public static Response Got(Observation seen, long revision = 0) => new(true, revision, [new StepResult(seen)]);

    /// <summary>The response to a single put, with the previous key-value pair if it was requested.</summary>
    public static Response Put(long revision = 0, Observation? previous = null) => new(true, revision, [new StepResult(previous)]);

    public static Response Deleted(bool deleted, long revision = 0, Observation? previous = null) =>
        new(true, revision, [new StepResult(previous, deleted ? 1 : 0)]);

    /// <summary>The response to a successful compare-and-swap.</summary>
    public static Response Swapped(long revision = 0) => new(true, revision, [new StepResult(null)]);

    /// <summary>The response to a compare-and-swap that found a different value.</summary>
    public static Response NotSwapped(Observation? found = null, long revision = 0) => new(false, revision, [new StepResult(found)]);

    /// <summary>Whether this response shows that the request changed the store and therefore created a revision.</summary>
    public bool Wrote(Request request) =>
        request.Branch(Succeeded)
            .Zip(Results)
            .Any(part => part.First is KeyStep.Put || (part.First is KeyStep.Delete && part.Second.Deleted > 0));

    public override string ToString()
    {
        var parts = Results.Select(result => result.ToString()).Where(text => text.Length > 0).Prepend(Succeeded ? "ok" : "not swapped");
        return string.Join(", ", parts) + (Revision > 0 ? $" at revision {Revision}" : "");
    }
}

/// <summary>The result of a step.</summary>
/// <param name="Seen">
/// The key-value pair before the step, if the response contains it: the result of a get, or the <c>prev_kv</c> of a put or delete.
/// </param>
/// <param name="Deleted">The number of deleted keys: 0 or 1.</param>
public readonly record struct StepResult(Observation? Seen, long Deleted = 0)
{
    public override string ToString() => Seen is { } seen ? $"saw {seen}" : Deleted > 0 ? "deleted" : "";
}

/// <summary>A key-value pair as seen by a client.</summary>
/// <param name="Value">The value, or null if the key does not exist.</param>
/// <param name="Version">The version of the key, if known. It reveals writes that were executed twice.</param>
/// <param name="ModRevision">The revision of the last change, if known.</param>
public readonly record struct Observation(string? Value, long? Version = null, long? ModRevision = null)
{
    /// <summary>A key that does not exist.</summary>
    public static readonly Observation Absent = new(null, 0, 0);

    public override string ToString() =>
        Value is null ? "nothing" : Value + (Version is { } version ? $" v{version}" : "") + (ModRevision is { } mod ? $" mod {mod}" : "");
}
