// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf.Reflection;
using Raft.Protocol.Etcd;
using Raft.Server.Calls.Methods;

namespace Raft.ServerComponents.Tests;

/// <summary>Finds the protobuf descriptors of the rows of the <see cref="MethodTable"/>.</summary>
internal static class MethodDescriptors
{
    private static readonly Dictionary<string, ServiceDescriptor> Services =
        new[] { typeof(KV), typeof(Grpc.Health.V1.Health), typeof(Grpc.Reflection.V1.ServerReflection) }
            .SelectMany(type => type.Assembly.GetExportedTypes()).Where(type => type.IsAbstract && type.IsSealed)
            .Select(type => type.GetProperty("Descriptor")?.GetValue(null)).OfType<ServiceDescriptor>().ToDictionary(one => one.FullName);

    public static MethodDescriptor Of(MethodPolicy method) => Services[method.Service].FindMethodByName(method.Name);
}
