// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;

namespace Raft.Server.Calls.Wire;

/// <summary>
/// Rejects calls to unknown methods. gRPC's built-in handling is not used, because it adds parameterized routes that slow down routing for
/// every call.
/// </summary>
/// <remarks>Tested by <c>ResponseFormatTests.Responds_to_unknown_methods_with_UNIMPLEMENTED</c>.</remarks>
internal static class UnimplementedMethods
{
    private static readonly Status Unimplemented = new(StatusCode.Unimplemented, "Method is unimplemented.");

    /// <summary>Middleware for requests without an endpoint.</summary>
    public static Task RejectAsync(HttpContext context, RequestDelegate next)
    {
        if (!GrpcContentType.IsGrpc(context.Request.ContentType))
        {
            return next(context);
        }

        EarlyRejection.Respond(context, Unimplemented);
        return Task.CompletedTask;
    }
}
