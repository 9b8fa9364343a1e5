// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;

namespace Raft.Server.Api.Leases;

internal static class LeaseRegistration
{
    public static void AddLeases(this IServiceCollection services)
    {
        services.AddSingleton<LeaseService>();
        services.AddSingleton<Lease.LeaseBase>(static provider => provider.GetRequiredService<LeaseService>());
    }
}
