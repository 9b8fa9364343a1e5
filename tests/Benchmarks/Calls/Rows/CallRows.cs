// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Calls.Rows;

/// <summary>A unit test requires that each public method of the server has a row or a reason here.</summary>
internal static class CallRows
{
    private const string Reflection = "A library serves it from memory, and etcd lacks it.";

    /// <summary>The rows in the order in which they run. Reads come first, so they find the same data on each server.</summary>
    public static IReadOnlyList<CallRow> All { get; } =
    [
        .. ReadRows.All, .. MaintenanceRows.Reading, .. WriteRows.All, .. LeaseRows.All, .. LockRows.All, .. AuthRows.All,
        .. ExtensionRows.All, .. KubernetesRows.All, .. MaintenanceRows.Disturbing,
    ];

    /// <summary>The methods without a row, and the reasons.</summary>
    public static IReadOnlyDictionary<string, string> Omitted { get; } = new Dictionary<string, string>
    {
        ["etcdserverpb.Cluster.MemberPromote"] = "Each call needs a new member that has caught up, which takes far longer than the call.",
        ["etcdserverpb.Maintenance.Downgrade"] = "The versions that it accepts differ between the servers, so no request suits both.",
        ["raft.v1.Standby.Change"] = "It needs a standby and its source. The part `migration` times them.",
        ["raft.v1.Migration.RaiseRevision"] = "A cluster gets one such call in its life, before it has clients.",
        ["grpc.reflection.v1.ServerReflection.ServerReflectionInfo"] = Reflection,
        ["grpc.reflection.v1alpha.ServerReflection.ServerReflectionInfo"] = Reflection,
    };
}
