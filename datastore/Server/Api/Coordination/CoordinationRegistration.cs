// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Api.Coordination;

internal static class CoordinationRegistration
{
    public static void AddCoordination(this IServiceCollection services)
    {
        services.AddSingleton<CoordinationCalls>();
        services.AddSingleton<LockService>();
        services.AddSingleton<ElectionService>();
    }
}
