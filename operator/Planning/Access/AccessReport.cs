// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Access;

/// <summary>Computes the status of the RaftUsers and RaftRoles of a cluster.</summary>
/// <param name="Common">Applies to each resource without a problem of its own.</param>
/// <param name="Problems">The problems of resources, by UID.</param>
internal sealed record AccessReport(Finding Common, IReadOnlyDictionary<string, Finding> Problems)
{
    /// <summary>Whether the users without a problem have their Secrets, although they are not ready.</summary>
    public bool HasSecrets { get; private init; }

    public static AccessReport Of(Finding common) => new(common, new Dictionary<string, Finding>());

    public static AccessReport NotApplied(string cause) => Of(new(null, "NotApplied", cause));

    public static AccessReport Prepared(IReadOnlyDictionary<string, Finding> problems) =>
        new(new(null, "NotApplied", "this applies from the promotion of the standby on; a RaftUser already has its Secret"), problems)
        {
            HasSecrets = true,
        };

    public static AccessReport Applied(bool isAuthEnabled, IReadOnlyDictionary<string, Finding> problems) =>
        new(new(true, "Applied", isAuthEnabled ? "permissions apply" : "authentication is off; access is unlimited"), problems);

    /// <summary>Updates a status, and returns the resource's own problem if it is new.</summary>
    public Finding? Update(IRaftResource resource, RaftRoleStatus status, DateTime now)
    {
        var problem = resource.Unreadable is { } cause ? Finding.Unreadable(cause) : Problems.GetValueOrDefault(resource.Uid());
        var (ready, previous) = (problem ?? Common, Finding.Read(status.Conditions, ConditionTypes.Ready));

        // The other problems end by themselves when another object arrives.
        var isStalled = ready.Reason is "InvalidName" or "InvalidPermission" or "InvalidSecret" or "Conflict" or Finding.UnreadableReason;
        status.Conditions = [.. ReadyState.Of(ready, isStalled).ToConditions(status.Conditions, resource.Generation(), now)];
        status.ObservedGeneration = resource.Generation();
        if (resource is RaftUser user && (ready.Status == true || (HasSecrets && problem is null)))
            user.Status.Binding = new() { Name = SecretLayout.NameOf(user) };
        return problem == previous ? null : problem;
    }
}
