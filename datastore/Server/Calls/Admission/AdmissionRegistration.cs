// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Calls.Admission.Reads;
using Raft.Server.Calls.Admission.Requests;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Calls.Admission.Watches;
using Raft.Server.Calls.Admission.Writes;
using Raft.Server.Calls.Authentication;
using Raft.Server.Lifecycle;
using Raft.Server.Limits;

namespace Raft.Server.Calls.Admission;

internal static class AdmissionRegistration
{
    public static void AddAdmission(this IServiceCollection services)
    {
        services.AddSingleton(static provider =>
        {
            var (callers, host) = (provider.GetRequiredService<CallerAuthenticator>(), provider.GetRequiredService<MemberHost>());
            return new CallLimiter(provider.GetRequiredService<CallerAccounts>(), context => callers.FindUser(host.Running, context));
        });
        services.AddSingleton<RequestBudget>();
        services.AddSingleton<MetadataAdmission>();
        services.AddSingleton<ResponseBudget>();
        services.AddSingleton(provider =>
        {
            var host = provider.GetRequiredService<MemberHost>();
            return new ReadScheduler(
                provider.GetRequiredService<LimitTable>(), provider.GetRequiredService<ResponseBudget>(), TimeProvider.System,
                () => host.Running?.Node.Status.Consensus.Commit.Value ?? 0);
        });
        services.AddSingleton<WriteMeter>();
        services.AddSingleton<WriteGate>();
        services.AddSingleton<WatchScheduler>();
        services.AddSingleton<RenewalLimiter>();
    }
}
