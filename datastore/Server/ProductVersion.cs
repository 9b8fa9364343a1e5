// SPDX-License-Identifier: Apache-2.0

using System.Reflection;

namespace Raft.Server;

/// <summary>The release of this software. <see cref="Settings.EtcdVersion"/> is the version that etcd's clients see.</summary>
internal static class ProductVersion
{
    /// <summary>Version of this server.</summary>
    public static string Own { get; } = typeof(ProductVersion).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];
}
