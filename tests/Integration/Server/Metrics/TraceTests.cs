// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Metrics;

public sealed class TraceTests
{
    private const string Parent = "00000000000000aa";

    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    [Fact]
    public async Task A_sampled_call_continues_its_trace_and_shows_its_phases()
    {
        await using var collector = await TraceCollector.StartAsync();
        await using var cluster = await LocalCluster.StartAsync(size: 1, collector.Options);
        var member = cluster.Members[0];
        var kv = new KV.KVClient(cluster.GetChannel(member));
        using var http = new HttpClient { DefaultRequestHeaders = { { "traceparent", Trace(3, isSampled: true)[0].Value } } };

        await kv.PutAsync(new() { Key = Key });
        await kv.PutAsync(new() { Key = Key }, Trace(9, isSampled: false));
        await kv.PutAsync(new() { Key = Key }, Trace(1, isSampled: true));
        await kv.RangeAsync(new() { Key = Key }, Trace(2, isSampled: true));
        await http.PostAsync($"{member.ClientUrl}/v3/kv/put", new StringContent("""{"key":"YQ=="}"""));
        await Until.TrueAsync("the spans arrive", () => collector.Spans.Count >= 9);

        var calls = collector.Spans.Where(span => span.ParentId == Parent).OrderBy(span => span.TraceId).ToList();
        Assert.Equal(
            ["etcdserverpb.KV/Put: queue consensus", "etcdserverpb.KV/Range: consensus read", "etcdserverpb.KV/Put: queue consensus"],
            calls.Select(call => $"{call.Name}: {string.Join(' ', ChildrenOf(call).Select(child => child.Name))}"));
        Assert.Equal(9, collector.Spans.Count);
        Assert.All(calls, call => Assert.All(ChildrenOf(call), child => Assert.True(call.Start <= child.Start && child.End <= call.End)));

        IEnumerable<ReceivedSpan> ChildrenOf(ReceivedSpan call) => collector.Spans.Where(span => span.ParentId == call.Id);
    }

    [Fact]
    public async Task A_span_names_the_limit_at_which_its_call_has_waited()
    {
        await using var collector = await TraceCollector.StartAsync();
        await using var cluster = await LocalCluster.StartAsync(size: 1, collector.Options);
        var channel = cluster.GetChannel(cluster.Members[0]);
        await new Protocol.V1.Tenants.TenantsClient(channel).SetQuotaAsync(new() { Quota = new() { Prefix = Key, WriteRate = 1_000 } });

        await Until.TrueAsync("the span arrives", async () =>
        {
            var put = new PutRequest { Key = Key, Value = ByteString.CopyFrom(new byte[500]) };
            await new KV.KVClient(channel).PutAsync(put, Trace(1, isSampled: true));
            return collector.Requests.Any(static request => request.Span.IndexOf("write_rate"u8) >= 0);
        });
    }

    [Fact]
    public async Task A_collector_that_never_answers_holds_up_neither_calls_nor_the_stop()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await using var cluster = await LocalCluster.StartAsync(
            size: 1, "--experimental-enable-distributed-tracing", $"--experimental-distributed-tracing-address={silent.LocalEndpoint}",
            "--experimental-distributed-tracing-sampling-rate=1000000");
        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));

        // These are more spans than the exporter's queue holds.
        for (var round = 0; round < 20; round++)
            await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => kv.PutAsync(new() { Key = Key }).ResponseAsync));

        await Until.TrueAsync("the exporter has connected", silent.Pending);
        Assert.Equal(0, await cluster.Members[0].Process!.TerminateAsync());
    }

    [Theory]
    [InlineData("--distributed-tracing-sampling-rate=0.5", "sampling-rate.*invalid number")]
    [InlineData("--distributed-tracing-sampling-rate=1000001", "sampling-rate.*1000000")]
    [InlineData("--enable-distributed-tracing=perhaps", "enable-distributed-tracing.*true or false")]
    [InlineData("--distributed-tracing-address=ftp://localhost:1", "tracing-address.*expected http")]
    public async Task An_invalid_value_keeps_the_member_from_starting(string flag, string message)
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft.With(flag), size: 1);
        var member = cluster.Members[0];

        cluster.Start(member);

        Assert.Equal(64, await member.Process!.WaitForExitAsync());
        Assert.Matches(message, member.Process.Output);
    }

    [Fact]
    public async Task A_protected_collector_gets_the_token_and_the_client_certificate()
    {
        using var tls = new TlsFolder();
        await using var collector = await TraceCollector.StartAsync(tls);
        collector.Token = "Bearer a,b";
        await using var cluster = await StartAsync(
            collector.Options, ("TRACES_HEADERS", "authorization=Bearer%20a%2Cb"), ("HEADERS", "replaced"), ("TIMEOUT", "0"),
            ("CERTIFICATE", tls.AuthorityFile), ("TRACES_CLIENT_CERTIFICATE", tls.GetPath("server.crt")),
            ("TRACES_CLIENT_KEY", tls.GetPath("server.key")));

        await PutAsync(cluster);

        await Until.TrueAsync("a span arrives", () => !collector.Spans.IsEmpty);
        Assert.DoesNotContain("Cannot export", cluster.Members[0].Process!.Output, StringComparison.Ordinal);
    }

    /// <summary>Such a member once passed all probes, and failed all calls.</summary>
    [Theory]
    [InlineData("HEADERS", "Authorization: Bearer secret", "entry 1 of OTEL_EXPORTER_OTLP_HEADERS is invalid")]
    [InlineData("TRACES_CERTIFICATE", "missing.crt", "cannot use 'missing.crt'")]
    public async Task Tracing_that_cannot_start_causes_one_warning_and_the_member_serves(string name, string value, string cause)
    {
        await using var collector = await TraceCollector.StartAsync();
        await using var cluster = await StartAsync(collector.Options, (name, value));

        await PutAsync(cluster);

        await AssertOneWarningAsync(cluster, $"serving without traces: {cause}");
        Assert.Empty(collector.Requests);
    }

    [Fact]
    public async Task A_rejected_token_causes_one_warning_that_does_not_quote_it()
    {
        await using var collector = await TraceCollector.StartAsync();
        collector.Token = "other";
        await using var cluster = await StartAsync(collector.Options, ("HEADERS", "authorization=secret"));

        await Until.TrueAsync("several exports have failed", async () =>
        {
            await PutAsync(cluster);
            return collector.Requests.Count >= 3;
        });

        await AssertOneWarningAsync(cluster, "the collector responded with status Unauthenticated");
    }

    [Fact]
    public async Task A_collector_from_another_CA_gets_nothing_and_causes_a_warning()
    {
        using TlsFolder own = new(), other = new();
        await using var collector = await TraceCollector.StartAsync(other);
        await using var cluster = await StartAsync(
            collector.Options, ("CERTIFICATE", own.AuthorityFile), ("CLIENT_CERTIFICATE", other.GetPath("server.crt")),
            ("CLIENT_KEY", other.GetPath("server.key")));

        await PutAsync(cluster);

        await AssertOneWarningAsync(cluster, "The server's certificate is invalid");
        Assert.Empty(collector.Requests);
    }

    [Fact]
    [Trait("Duration", "slow")]
    [Trait("Needs", "programs")]
    public async Task A_span_of_kube_apiserver_has_a_child_from_this_server()
    {
        await using var collector = await TraceCollector.StartAsync();
        await using var cluster = await LocalCluster.StartAsync(size: 1, collector.Options);
        await File.WriteAllTextAsync($"{cluster.Folder}/tracing.yaml", $"""
            apiVersion: apiserver.config.k8s.io/v1beta1
            kind: TracingConfiguration
            endpoint: {collector.Address}
            """);
        await using var api = new KubeApiServer(
            await KubeApiServer.FindAsync(Repository.Root), [cluster.Members[0].ClientUrl], TestContext.Current.CancellationToken,
            $"--tracing-config-file={cluster.Folder}/tracing.yaml");
        await api.StartAsync();

        api.Http.DefaultRequestHeaders.Add("traceparent", Trace(1, isSampled: true)[0].Value);
        await api.SendAsync(HttpMethod.Post, "/api/v1/namespaces", """{"metadata": {"name": "traced"}}""");

        await Until.TrueAsync("the spans are linked", () => collector.Spans.Any(
            own => own is { Service: "etcd", Name: "etcdserverpb.KV/Txn" }
                && collector.Spans.Any(parent => parent.Service == "apiserver" && parent.Id == own.ParentId)));
    }

    private static Task<LocalCluster> StartAsync(string[] options, params (string Name, string Value)[] variables)
    {
        var all = variables.ToDictionary(variable => $"OTEL_EXPORTER_OTLP_{variable.Name}", variable => variable.Value);
        all["OTEL_BSP_SCHEDULE_DELAY"] = "50";
        return LocalCluster.StartAsync(ServerProgram.Raft.With(options) with { Variables = all });
    }

    private static async Task PutAsync(LocalCluster cluster) =>
        await new KV.KVClient(cluster.GetChannel(cluster.Members[0])).PutAsync(new() { Key = Key }, Trace(1, isSampled: true));

    private static async Task AssertOneWarningAsync(LocalCluster cluster, string cause)
    {
        var process = cluster.Members[0].Process!;
        await Until.TrueAsync($"it warns: {cause}", () => process.Output.Contains(cause, StringComparison.Ordinal));
        Assert.Equal(0, await process.TerminateAsync());
        Assert.Single(process.Output.Split('\n'), line => line.Contains(cause, StringComparison.Ordinal));
        Assert.DoesNotContain("secret", process.Output, StringComparison.Ordinal);
    }

    private static Metadata Trace(int number, bool isSampled) => [new("traceparent", $"00-{number:x32}-{Parent}-0{(isSampled ? 1 : 0)}")];
}
