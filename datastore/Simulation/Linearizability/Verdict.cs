// SPDX-License-Identifier: Apache-2.0

using System.Text;

namespace Raft.Linearizability;

/// <summary>The result of a check.</summary>
public abstract record Verdict
{
    /// <summary>The history is valid: some order of the operations explains all responses.</summary>
    public sealed record Holds : Verdict;

    /// <summary>The history is invalid: no order of the operations explains all responses.</summary>
    public sealed record Broken(HistoryViolation Violation) : Verdict
    {
        public override string ToString() => Violation.ToString();
    }

    /// <summary>The search reached its limit without a result. The history may or may not be valid.</summary>
    public sealed record Undecided(string Reason) : Verdict;

    private Verdict()
    {
    }
}

/// <summary>A violated rule, with an explanation for the report.</summary>
/// <param name="Rule">The name of the violated rule.</param>
/// <param name="Keys">The keys involved.</param>
/// <param name="Explanation">A description of the observed behaviour.</param>
/// <param name="Operations">The operations that show the violation, ordered by invocation time.</param>
public sealed record HistoryViolation(string Rule, IReadOnlyList<string> Keys, string Explanation, IReadOnlyList<Operation> Operations)
{
    public override string ToString()
    {
        var text = new StringBuilder($"{Rule}: violated for {string.Join(", ", Keys)}: {Explanation}");
        foreach (var operation in Operations)
            text.Append("\n  ").Append(operation);
        return text.ToString();
    }
}
