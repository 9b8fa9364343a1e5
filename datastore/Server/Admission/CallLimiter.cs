// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Http.Features;
using Raft.Server.Accounting;
using Raft.Server.Metrics;
using Raft.Server.Options;
using Raft.Server.Rpc;

namespace Raft.Server.Admission;

/// <summary>
/// Enters each client call into the <see cref="CallerAccounts"/>, because even an idle call uses memory. Also records its metrics.
/// </summary>
/// <param name="findUser">Gets a call, and whether its client certificate counts.</param>
internal sealed class CallLimiter(CallerAccounts accounts, Func<HttpContext, bool, string?> findUser)
{
    /// <summary>Whether the calls of a method count as <see cref="Resource.Streams"/>.</summary>
    public static bool IsStream(string method, bool streamsResponses) =>
        streamsResponses ? method is not ("LeaseKeepAlive" or "RangeStream") : method is "Lock" or "Campaign";

    /// <summary>Middleware that serves a gRPC call unless it has expired or is refused.</summary>
    public Task AdmitAsync(HttpContext context, RequestDelegate next, bool isStream, MethodMetrics? metrics)
    {
        var call = CallMetrics.Start(metrics);

        // A retry after a timeout can have a timeout of zero. gRPC for ASP.NET Core would run it without any deadline.
        var hasExpired = context.Request.Headers.GrpcTimeout.Count > 0 && CallDeadline.Of(context).Timeout == TimeSpan.Zero;
        if (!hasExpired && TryStart(context, isStream, acceptsCertificate: true) is { } place)
        {
            return ServeAsync(context, next, call, place);
        }

        EarlyRejection.Respond(context, hasExpired ? CallDeadline.Exceeded : AdmissionErrors.TooManyCalls);
        call.End(context);
        return Task.CompletedTask;
    }

    /// <summary>Admits a call, or returns null. Dispose the place when the call completes.</summary>
    /// <param name="acceptsCertificate">Whether a client certificate can identify the user.</param>
    public Place? TryStart(HttpContext context, bool isStream, bool acceptsCertificate)
    {
        var holder = context.Features.GetRequiredFeature<ConnectionAccount>().Owner;
        if ((isStream || holder.User is null) && findUser(context, acceptsCertificate) is { } user)
        {
            if ((holder = ConnectionAccount.Identify(context, user)) is null)
            {
                return null;
            }

            context.Features.Set(holder);
        }

        if (!(isStream ? accounts.MayStartStream(holder) : accounts.MayStartShortCall(holder)))
        {
            return null;
        }

        var place = new Place(holder, isStream);
        place.Charge(1);
        return place;
    }

    /// <summary>
    /// Serves an admitted call. This method is not async, which avoids an allocation for the many reads that complete synchronously.
    /// </summary>
    private static Task ServeAsync(HttpContext context, RequestDelegate next, CallMetrics call, Place place)
    {
        Task serving;
        try
        {
            serving = next(context);
        }
        catch
        {
            call.End(context);
            place.Dispose();
            throw;
        }

        if (!serving.IsCompletedSuccessfully || ResponseBudget.HasLargeUnsentResponse(context))
        {
            return AwaitEndAsync(serving, context, call, place);
        }

        MalformedRequests.CorrectStatus(context);
        call.End(context);
        place.Dispose();
        return serving;
    }

    private static async Task AwaitEndAsync(Task serving, HttpContext context, CallMetrics call, Place place)
    {
        try
        {
            try
            {
                await serving;
                MalformedRequests.CorrectStatus(context);
            }
            finally
            {
                call.End(context);
            }

            // gRPC buffers the response without flushing it. Flush here, so that the call counts towards the limit and keeps its memory
            // reservation until the response has been sent.
            if (ResponseBudget.HasLargeUnsentResponse(context))
            {
                var body = context.Response.BodyWriter;
                var bytes = body.UnflushedBytes;
                await ResponseBudget.AwaitResponseAsync(body.FlushAsync().AsTask(), context, bytes);
            }
        }
        finally
        {
            place.Dispose();
        }
    }

    /// <summary>The resources of an open call.</summary>
    public readonly struct Place(Holder holder, bool isStream) : IDisposable
    {
        public void Dispose() => Charge(-1);

        internal void Charge(int sign)
        {
            holder.Add(isStream ? Resource.Streams : Resource.ShortCalls, sign);
            if (isStream)
            {
                holder.Add(Resource.Bytes, sign * MemoryLimits.CallBytes);
            }
        }
    }
}
