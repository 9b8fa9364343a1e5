// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.AgentApi;

namespace Raft.Operator.Planning.Agents;

/// <param name="Reason">One word in CamelCase: an <see cref="AgentFailureReason"/>, or a reason that concerns the pod.</param>
internal sealed record AgentProblem(string Reason, string Message)
{
    public const string PodNotCreated = "PodNotCreated";
    public const string LimitsRequired = "LimitsRequired";

    public bool DemandsLimits => Reason == LimitsRequired;

    public static AgentProblem Of(AgentFailure failure) => new(failure.Reason.ToString(), failure.Message);

    /// <summary>Interprets the message with which the API server has rejected the pod of a Job or Deployment.</summary>
    public static AgentProblem OfRejection(IKubernetesObject<V1ObjectMeta> workload, string message)
    {
        var isAboutResources = message.Contains("cpu", StringComparison.Ordinal) || message.Contains("memory", StringComparison.Ordinal);
        var field = isAboutResources ? workload.GetAnnotation(AgentNames.ResourcesAnnotation) : null;
        return new(
            isAboutResources && message.Contains("must specify", StringComparison.Ordinal) ? LimitsRequired : PodNotCreated,
            field is null ? message : $"{message}; set {field} to values that the namespace allows");
    }
}
