// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Api.Administration;

internal static class AdministrationRegistration
{
    public static void AddAdministration(this IServiceCollection services)
    {
        services.AddSingleton<AuthService>();
        services.AddSingleton<PasswordsService>();
        services.AddSingleton<ClusterService>();
        services.AddSingleton<MaintenanceService>();
        services.AddSingleton<SnapshotExports>();
        services.AddSingleton<MemberStatusService>();
        services.AddSingleton<MigrationService>();
        services.AddSingleton<StandbyService>();
        services.AddSingleton<TenantsService>();
        services.AddSingleton<RevisionsService>();
    }
}
