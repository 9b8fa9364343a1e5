// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Limits;

namespace Raft.Server.Calls.Admission.Requests;

/// <summary>
/// Charges large request metadata to the <see cref="RequestBudget"/> for the duration of the call. Otherwise, each open call could hold a
/// megabyte of untracked memory.
/// </summary>
internal sealed class MetadataAdmission(RequestBudget budget)
{
    /// <summary>
    /// Maximum size of metadata that is accepted without a permit, in bytes. <see cref="CallLimiter"/> already accounts for this
    /// amount.
    /// </summary>
    private const int SmallBytes = 8 * 1024;

    /// <summary>Estimated memory overhead per header, in bytes.</summary>
    private const int HeaderOverheadBytes = 128;

    /// <summary>Middleware that serves a request if there is enough memory for its metadata.</summary>
    public Task AdmitAsync(HttpContext context, RequestDelegate next)
    {
        var bytes = SizeOf(context.Request.Headers);
        return bytes <= SmallBytes ? next(context) : AdmitLargeAsync(context, next, bytes);
    }

    private static long SizeOf(IHeaderDictionary headers)
    {
        var size = 0L;
        foreach (var (name, values) in headers)
        {
            size += HeaderOverheadBytes + (name.Length * sizeof(char));
            for (var index = 0; index < values.Count; index++)
            {
                size += (values[index]?.Length ?? 0) * sizeof(char);
            }
        }

        return size;
    }

    private async Task AdmitLargeAsync(HttpContext context, RequestDelegate next, long bytes)
    {
        using var permit = budget.CreatePermit(context);
        if (permit.TryGrow(bytes))
        {
            await next(context);
        }
        else
        {
            permit.Limit.Refuse(permit.Caller!);
            Calls.Wire.EarlyRejection.Respond(context, LimitErrors.NoMemoryForRequest);
        }
    }
}
