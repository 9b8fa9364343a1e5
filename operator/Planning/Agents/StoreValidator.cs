// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Agents;

/// <summary>Checks that a pod can be built for a store. Kubernetes before version 1.25 ignores the validation rules of the CRD.</summary>
internal static class StoreValidator
{
    public const string NotFound = "StoreNotFound";
    public const string Invalid = "StoreInvalid";

    /// <param name="store">The store with this name, or null if it does not exist.</param>
    public static AgentProblem? FindProblem(string name, RaftBackupStore? store)
    {
        if (store?.Spec is not { } spec)
            return new AgentProblem(NotFound, $"RaftBackupStore {name} does not exist");
        var problem = store.Unreadable ?? (new object?[] { spec.S3, spec.Gcs, spec.Azure, spec.Volume }.Count(kind => kind is not null) == 1
            ? ResourceValidator.Validate("spec.pod.resources", spec.Pod?.Resources).FirstOrDefault()
            : "set exactly one of s3, gcs, azure and volume");
        return problem is null ? null : new AgentProblem(Invalid, $"RaftBackupStore {name} is invalid: {problem}");
    }
}
