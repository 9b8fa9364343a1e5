// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability;

/// <summary>A group of keys that are accessed together, and the operations on those keys.</summary>
internal sealed record Partition(IReadOnlyList<string> Keys, IReadOnlyList<Operation> Operations)
{
    /// <summary>
    /// Splits a history into the smallest parts that can be checked separately. Serializable reads are omitted, and so are reads
    /// with unknown outcomes, because both are valid at any position.
    /// </summary>
    public static IEnumerable<Partition> Split(IReadOnlyList<Operation> history)
    {
        var relevant = history
            .Where(
                operation => !operation.Request.IsSerializable && (operation.Response is not null || MayWrite(operation.Request))).ToList();
        var parents = new Dictionary<string, string>();
        foreach (var operation in relevant)
        {
            string? first = null;
            foreach (var key in operation.Request.Keys)
                parents[Root(parents, key)] = Root(parents, first ??= key);
        }

        return relevant
            .Where(operation => operation.Request.Keys.Any())
            .GroupBy(operation => Root(parents, operation.Request.Keys.First()))
            .Select(group => new Partition([.. group.SelectMany(operation => operation.Request.Keys).Distinct()], [.. group]));
    }

    private static bool MayWrite(Request request) => request.Then.Concat(request.Else).Any(step => step is not KeyStep.Get);

    private static string Root(Dictionary<string, string> parents, string key)
    {
        while (parents.TryGetValue(key, out var parent) && parent != key)
            key = parent;
        return key;
    }
}
