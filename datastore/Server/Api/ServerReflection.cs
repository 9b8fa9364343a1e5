// SPDX-License-Identifier: Apache-2.0

using Grpc.Reflection;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Elections;
using Raft.Protocol.V1;
using Raft.Server.Calls.Wire;

namespace Raft.Server.Api;

/// <summary>
/// Configures gRPC reflection to describe only the services on the client listener. By default, the library would also list the services on
/// other listeners.
/// </summary>
internal static class ServerReflection
{
    private static readonly Google.Protobuf.Reflection.ServiceDescriptor[] Described =
    [
        KV.Descriptor, Watch.Descriptor, Lease.Descriptor, Cluster.Descriptor, Maintenance.Descriptor, Auth.Descriptor,
        Protocol.Etcd.Locks.Lock.Descriptor, Election.Descriptor, Sessions.Descriptor, MemberStatus.Descriptor,
        Grpc.Health.V1.Health.Descriptor, Grpc.Reflection.V1Alpha.ServerReflection.Descriptor,
        Grpc.Reflection.V1.ServerReflection.Descriptor, Archive.Descriptor, Protocol.V1.Migration.Descriptor,
        Passwords.Descriptor, Tenants.Descriptor, Revisions.Descriptor, Standby.Descriptor,
    ];

    public static void AddReflection(this IServiceCollection services)
    {
        services.AddSingleton(new ReflectionServiceImpl(Described));
        services.AddSingleton(new ReflectionV1ServiceImpl(Described));
        services.LimitLibraryRequests<ReflectionServiceImpl>();
        services.LimitLibraryRequests<ReflectionV1ServiceImpl>();
        services.AddGrpcReflection();
    }
}
