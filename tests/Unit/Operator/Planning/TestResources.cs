// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Tests;

internal static class TestResources
{
    public const string ClusterUid = "cluster-uid";

    public static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static RaftCluster Cluster(int replicas = 3, string version = "1", Action<RaftClusterSpec>? configure = null)
    {
        var spec = new RaftClusterSpec { Replicas = replicas, Version = version, Tls = new TlsSpec { Enabled = false } };
        configure?.Invoke(spec);
        return new RaftCluster
        {
            Metadata = new V1ObjectMeta { Name = "store", NamespaceProperty = "space", Uid = ClusterUid, Generation = 1 },
            Spec = spec,
            Status = new RaftClusterStatus(),
        };
    }

    /// <summary>Creates the metadata of an existing object.</summary>
    public static V1ObjectMeta Metadata(string name, RaftCluster? owner) => new()
    {
        Name = name,
        Uid = $"{name}-uid",
        ResourceVersion = "42",
        OwnerReferences = owner is null ? null : [ObjectBuilder.Owner(owner, controller: true)],
    };

    public static ClusterCondition Condition(this RaftClusterStatus status, string type) =>
        status.Conditions!.Single(condition => condition.Type == type);
}
