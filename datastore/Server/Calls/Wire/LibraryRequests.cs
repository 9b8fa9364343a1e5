// SPDX-License-Identifier: Apache-2.0

using Grpc.AspNetCore.Server;

namespace Raft.Server.Calls.Wire;

internal static class LibraryRequests
{
    /// <summary>
    /// Limits the request size of a service whose message types come from a library. The library's parsers can take quadratic time for
    /// unknown fields and repeated oneof fields. Valid health and reflection requests contain only a few names.
    /// </summary>
    public static void LimitLibraryRequests<TService>(this IServiceCollection services)
        where TService : class =>
        services.Configure<GrpcServiceOptions<TService>>(static service => service.MaxReceiveMessageSize = 1024);
}
