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

    [Fact]
    public async Task A_value_that_released_versions_ignored_only_causes_a_warning()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1, "--distributed-tracing-sampling-rate=0.5");

        await Until.TrueAsync("it warns", () => cluster.Members[0].Process!.Output.Contains("sampling-rate is ignored: invalid number"));
    }

    [Fact]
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

    private static Metadata Trace(int number, bool isSampled) => [new("traceparent", $"00-{number:x32}-{Parent}-0{(isSampled ? 1 : 0)}")];
}
