// SPDX-License-Identifier: Apache-2.0

using System.Reflection;

namespace Raft.Server;

/// <summary>The versions that a member reports.</summary>
internal static class ProductVersion
{
    /// <summary>Version of the etcd API that this server implements. Clients use it for feature detection.</summary>
    public const string EtcdApi = "3.5.30";

    /// <summary>Version of the etcd API that the cluster as a whole supports.</summary>
    public const string EtcdCluster = "3.5.0";

    /// <summary>The only version that a downgrade can target.</summary>
    public const string EtcdDowngrade = "3.4.0";

    /// <summary>Version of this server.</summary>
    public static string Own { get; } = typeof(ProductVersion).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];
}
