// SPDX-License-Identifier: Apache-2.0

using System.Net;

namespace Raft.Operator.Plugin.Runtime;

/// <summary>
/// Repeats a request that the API server has postponed, as kubectl does. That happens under load, and for the first request of a kind.
/// </summary>
internal sealed class RetryAfterHandler : DelegatingHandler
{
    private const int RetriesMax = 10;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        for (var retries = 0; ; retries++)
        {
            var response = await base.SendAsync(request, cancellationToken);
            var isPostponed = response.StatusCode == HttpStatusCode.TooManyRequests && retries < RetriesMax;
            if (!isPostponed || response.Headers.RetryAfter?.Delta is not { } delay)
                return response;
            response.Dispose();
            await Task.Delay(delay, cancellationToken);
        }
    }
}
