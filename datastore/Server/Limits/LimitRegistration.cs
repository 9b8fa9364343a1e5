// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Settings;

namespace Raft.Server.Limits;

internal static class LimitRegistration
{
    public static void AddLimits(this IServiceCollection services, ServerOptions options)
    {
        services.AddSingleton(new LimitTable(options));
        services.AddSingleton<LimitLog>();
        services.AddSingleton<CallerAccounts>();
        services.AddSingleton(static provider => provider.GetRequiredService<CallerAccounts>().Silent);
        services.AddSingleton<MemoryLoan>();
    }
}
