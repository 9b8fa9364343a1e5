// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Connections;
using Raft.Server.Lifecycle.Running;

namespace Raft.Server.Lifecycle;

internal static class LifecycleRegistration
{
    public static void AddMember(this IServiceCollection services)
    {
        services.AddSingleton<MemberHost>();
        services.AddSingleton<StopSignals>();
        services.AddSingleton<StopProgress>();
        services.AddSingleton<IHandshakeHold, HandshakeHold>();
        services.AddHostedService<ClientRedirection>();
    }
}
