// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Agents;

/// <summary>An existing Job or Deployment of the agent.</summary>
internal interface IAgentView
{
    string? TemplateHash { get; }

    AgentProblem? StartProblem { get; }
}

/// <summary>
/// The limits that a pod gets after a ResourceQuota has rejected it without them. Elsewhere, a LimitRange could reject them. The rejection
/// is the evidence, because the operator may read neither kind of object.
/// </summary>
internal sealed record AgentLimits(string Cpu, string Memory)
{
    /// <summary>Small, so that they fit into the rest of a quota.</summary>
    public static readonly AgentLimits Default = new("500m", "512Mi");

    /// <summary>These suit any store, because the agent streams the import, and spools a backlog to disk.</summary>
    public static readonly AgentLimits Standby = new("2", "1Gi");

    /// <summary>
    /// Builds a workload with limits if a quota demands them, or if the existing one differs in nothing else. Demanded limits stay even if
    /// they are rejected, because the two forms would otherwise alternate.
    /// </summary>
    public static T Fit<T>(AgentWorkload workload, IAgentView? existing, Func<AgentWorkload, T> build)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        var (plain, limited) = (build(workload), build(workload with { NeedsLimits = true }));
        var needsLimits = existing?.TemplateHash == limited.GetAnnotation(Labels.TemplateHash)
            || (existing?.TemplateHash == plain.GetAnnotation(Labels.TemplateHash) && existing?.StartProblem?.DemandsLimits == true);
        return needsLimits ? limited : plain;
    }

    /// <summary>Adds the limits that are missing. None is below its request.</summary>
    public ResourceRequirementsSpec AddTo(ResourceRequirementsSpec given)
    {
        var limits = given.Limits?.ToDictionary() ?? [];
        foreach (var (name, least) in ((string, string)[])[("cpu", Cpu), ("memory", Memory)])
        {
            var requested = given.Requests?.AsReadOnly().GetValueOrDefault(name) ?? least;
            limits.TryAdd(name, new[] { least, requested }.MaxBy(text => new ResourceQuantity(text).ToDecimal())!);
        }

        return new() { Requests = given.Requests, Limits = limits };
    }
}
