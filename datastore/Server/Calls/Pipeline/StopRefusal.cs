// SPDX-License-Identifier: Apache-2.0

using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Raft.Server.Calls.Methods;
using Raft.Server.Calls.Metrics;

namespace Raft.Server.Calls.Pipeline;

/// <summary>
/// Tells a gRPC library that a stopping member could not serve a call, for example by the shutdown timeout. Some libraries then repeat it
/// on another member, even a write, which they would not do after the status UNAVAILABLE.
/// </summary>
/// <remarks>
/// Tested by <c>RestartTests.A_waiting_call_ends_at_its_deadline_and_the_shutdown_timeout_refuses_it_so_that_its_library_repeats_it</c>.
/// </remarks>
internal static class StopRefusal
{
    /// <summary>The HTTP/2 error code REFUSED_STREAM (RFC 9113, section 8.7).</summary>
    private const int RefusedStream = 7;

    /// <summary>Replaces the error of an ended call, if the member was unavailable and the call has had no effect.</summary>
    public static void OfferRepetition(Call call, HttpContext context)
    {
        // gRPC's C core can hang when it repeats a stream.
        var isUnary = context.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method.Type == MethodType.Unary;
        var isUnserved = call.Effect == CallEffect.None && !call.Policy.Has(MethodTraits.Lasting) && !context.Response.HasStarted;
        if (isUnary && isUnserved && call.Policy.Access != Access.Peer && GrpcStatus.Of(context) == StatusCode.Unavailable)
            context.Features.Get<IHttpResetFeature>()?.Reset(RefusedStream);
    }
}
