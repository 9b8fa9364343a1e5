// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Raft.Server.Calls.Tracing;
using Raft.Server.Settings;

namespace Raft.ServerComponents.Tests;

public sealed class CollectorTests
{
    [Fact]
    public void Headers_are_decoded_after_they_are_split() => Assert.Equal(
        new Dictionary<string, string> { ["authorization"] = "Basic a+b==", ["list"] = "1,2" },
        Create(("HEADERS", " authorization = Basic%20a+b==, list=1%2C2,\n")).Headers);

    [Fact]
    public void The_headers_for_traces_replace_the_general_ones() =>
        Assert.Equal(["b"], Create(("HEADERS", "a=1"), ("TRACES_HEADERS", "b=2")).Headers.Keys);

    [Theory]
    [InlineData("Authorization: Bearer secret")]
    [InlineData("Authorization: Basic secret==")]
    [InlineData("a=secret%0Ab")]
    [InlineData("=secret")]
    public void An_invalid_header_is_never_quoted(string entry) => Assert.Equal(
        "entry 2 of OTEL_EXPORTER_OTLP_HEADERS is invalid: expected NAME=VALUE in printable ASCII",
        Assert.Throws<SettingException>(() => Create(("HEADERS", $"a=1,{entry}"))).Message);

    [Theory]
    [InlineData("500", 500)]
    [InlineData("0", 10_000)]
    [InlineData("5s", 10_000)]
    public void An_unusable_timeout_selects_the_default(string value, int expected) =>
        Assert.Equal(expected, Create(("TRACES_TIMEOUT", value)).TimeoutMs);

    [Fact]
    public async Task Each_series_of_failed_exports_causes_one_warning()
    {
        var (time, log) = (new FakeTimeProvider(), new EventLog());
        using var collector = new EchoedStatus();
        using var client = new HttpMessageInvoker(new ExportFailureLog(collector, time, log));

        await ExportAsync(0, 14, 14, 0, 14);
        time.Advance(TimeSpan.FromHours(1));
        await ExportAsync(14);
        Assert.Single(log.Events);

        time.Advance(TimeSpan.FromMinutes(1));
        await ExportAsync(0, 14);
        Assert.Equal(2, log.Events.Count);

        async Task ExportAsync(params int[] statuses)
        {
            foreach (var status in statuses)
            {
                using var request = new HttpRequestMessage(HttpMethod.Post, $"http://localhost/{status}");
                using var response = await client.SendAsync(request, TestContext.Current.CancellationToken);
            }
        }
    }

    private static Collector Create(params (string Name, string Value)[] variables) => new(
        new("http://localhost:4317"), name => variables.FirstOrDefault(each => name == $"OTEL_EXPORTER_OTLP_{each.Name}").Value,
        NullLogger.Instance);

    private sealed class EchoedStatus : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(
                new HttpResponseMessage(HttpStatusCode.OK) { TrailingHeaders = { { "grpc-status", request.RequestUri!.Segments[1] } } });
    }
}
