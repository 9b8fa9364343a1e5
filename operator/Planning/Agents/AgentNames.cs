// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text;
using k8s;
using k8s.Models;

namespace Raft.Operator.Planning.Agents;

/// <summary>The names, labels and annotations of agent workloads.</summary>
/// <remarks>Agent pods must not have the label <see cref="Labels.Cluster"/>, by which caches and monitors select members.</remarks>
internal static class AgentNames
{
    public const string Container = "agent";

    /// <summary>Label: name of the Job or Deployment. The operator watches the workloads and pods that have this label.</summary>
    public const string WorkloadLabel = "raft.io/agent";

    /// <summary>Annotation: the owner as <c>KIND/NAME</c>, which can be too long for a label.</summary>
    public const string OwnerAnnotation = "raft.io/owner";

    /// <summary>Annotation: the field that sets the resources of the workload's pods.</summary>
    public const string ResourcesAnnotation = "raft.io/resources-field";

    /// <summary>Label: keeps a Job out of Velero's backups. A restore would start a failed or running Job again.</summary>
    public const string NoBackupLabel = "velero.io/exclude-from-backup";

    private const int LabelLengthMax = 63;

    /// <summary>Returns the label shared by all agent pods that mount the given PVC.</summary>
    public static string ClaimLabel(string claim) => $"raft.io/claim-{Hash(claim)}";

    public static string OwnerKey(IKubernetesObject<V1ObjectMeta> owner) => $"{owner.Kind}/{owner.Metadata.Name}";

    /// <summary>Returns <c>NAME-SUFFIX</c> as a DNS label. If the name has to change, a hash keeps the result unique.</summary>
    public static string Join(string name, string suffix)
    {
        var available = LabelLengthMax - suffix.Length - 1;
        if (name.Length <= available && !name.Contains('.', StringComparison.Ordinal))
            return $"{name}-{suffix}";
        var hash = Hash(name);
        return $"{name[..Math.Min(name.Length, available - hash.Length - 1)].Replace('.', '-')}-{hash}-{suffix}";
    }

    /// <summary>Returns eight hexadecimal digits.</summary>
    public static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 4);
}
