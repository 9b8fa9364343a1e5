// SPDX-License-Identifier: Apache-2.0

using Grpc.AspNetCore.Server;
using Raft.Server.Settings;

namespace Raft.Server.Api.Restoring;

internal static class RestoringRegistration
{
    /// <summary>
    /// The margin added to the size limit for restore messages, in bytes, because the original cluster may have accepted larger requests.
    /// </summary>
    private const int RestoreMarginBytes = 16 << 20;

    public static void AddRestoring(this IServiceCollection services, ServerOptions options)
    {
        services.AddSingleton<BootstrapService>();
        services.AddSingleton<StreamedRestore>();
        services.AddSingleton<ForcedCluster>();
        services.Configure<GrpcServiceOptions<BootstrapService>>(
            service => service.MaxReceiveMessageSize = options.ReceivedBytesMax + RestoreMarginBytes);
    }
}
