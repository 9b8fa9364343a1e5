// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Grpc.Core;

namespace Raft.Server.Rpc;

/// <summary>Rejects a call before gRPC processes it, with a Trailers-Only response.</summary>
internal static class EarlyRejection
{
    public const string ContentType = "application/grpc";

    /// <param name="status">
    /// The status to return. Its message must be ASCII without percent signs, because it is sent without encoding.
    /// </param>
    public static void Respond(HttpContext context, Status status)
    {
        context.Response.ContentType = ContentType;
        context.Response.Headers["grpc-status"] = ((int)status.StatusCode).ToString(CultureInfo.InvariantCulture);
        context.Response.Headers["grpc-message"] = status.Detail;
    }
}
