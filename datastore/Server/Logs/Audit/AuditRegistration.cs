// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Server.Kestrel.Core;
using Raft.Server.Connections.Tls;

namespace Raft.Server.Logs.Audit;

internal static class AuditRegistration
{
    public static void AddAuditLog(this IServiceCollection services)
    {
        services.AddSingleton<AuditLog>();
        services.Configure<KestrelServerOptions>(static kestrel =>
        {
            var audit = kestrel.ApplicationServices.GetRequiredService<AuditLog>();
            foreach (var files in kestrel.ApplicationServices.GetRequiredService<MemberCertificates>().All)
                files.Refused = audit.AddRefusal;
        });
    }
}
