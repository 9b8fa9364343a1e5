// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Reporting;

/// <summary>The status, reason and message of a condition.</summary>
/// <param name="Status">The condition status, or null for Unknown.</param>
/// <param name="Reason">One word in CamelCase.</param>
/// <param name="Message">A human-readable explanation.</param>
internal sealed record Finding(bool? Status, string Reason, string Message)
{
    public const string UnreadableReason = "Unreadable";

    /// <summary>The actions that the message offers. They go into <c>status.actions</c>, so <see cref="Read"/> returns none.</summary>
    public IReadOnlyList<ClusterAction> Actions { get; init; } = [];

    /// <param name="problem">The value of <see cref="IRaftResource.Unreadable"/>.</param>
    public static Finding Unreadable(string problem) => new(false, UnreadableReason, problem);

    /// <summary>Returns null if there is no condition of this type.</summary>
    public static Finding? Read(IEnumerable<ClusterCondition>? conditions, string type) =>
        conditions?.FirstOrDefault(condition => condition.Type == type) is { } found
            ? new Finding(found.Status == "Unknown" ? null : found.Status == "True", found.Reason ?? type, found.Message ?? string.Empty)
            : null;

    /// <summary>Creates the condition. It keeps its last transition time unless its status has changed.</summary>
    public ClusterCondition ToCondition(string type, IEnumerable<ClusterCondition>? previous, long? generation, DateTime now)
    {
        var status = Status switch { true => "True", false => "False", null => "Unknown" };
        var unchanged = previous?.FirstOrDefault(condition => condition.Type == type && condition.Status == status);
        return new ClusterCondition
        {
            Type = type,
            Status = status,
            Reason = Reason,
            Message = Message,
            LastTransitionTime = unchanged is null ? now : unchanged.LastTransitionTime,
            ObservedGeneration = generation,
        };
    }
}
