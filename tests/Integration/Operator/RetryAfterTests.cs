// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Host.Tests;

public sealed class RetryAfterTests
{
    [Theory]
    [InlineData(2, HttpStatusCode.OK)]
    [InlineData(int.MaxValue, HttpStatusCode.TooManyRequests)]
    public async Task The_plugin_repeats_a_postponed_request_a_few_times(int refusals, HttpStatusCode expected)
    {
        using var client = new HttpClient(new RetryAfterHandler { InnerHandler = new BusyServer(refusals) });
        using var response = await client.GetAsync(new Uri("http://localhost"), TestContext.Current.CancellationToken);

        Assert.Equal(expected, response.StatusCode);
    }

    private sealed class BusyServer(int refusals) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult<HttpResponseMessage>(refusals-- > 0
                ? new(HttpStatusCode.TooManyRequests) { Headers = { RetryAfter = new(TimeSpan.Zero) } }
                : new(HttpStatusCode.OK));
    }
}
