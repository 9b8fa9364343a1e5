// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Text;
using System.Text.Json.Nodes;

namespace Raft.Server.Tests.Gateway;

/// <summary>Verifies that the JSON gateway and the health endpoints use the same request and response formats as etcd.</summary>
public sealed class GatewayTests(EmptyCluster empty)
{
    private static readonly HttpClient Http = new();

    [Fact]
    public async Task Responses_use_the_etcd_JSON_format()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var url = cluster.Endpoints;

        AssertResponse("""{"header":{"revision":"2"}}""", await PostAsync(url, "kv/put", """{"key":"Zm9v","value":"YmFy"}"""));
        AssertResponse(
            """{"header":{"revision":"2"},"kvs":[{"key":"Zm9v","create_revision":"2","mod_revision":"2","version":"1","value":"YmFy"}],"count":"1"}""",
            await PostAsync(url, "kv/range", """{"key":"Zm9v"}"""));
        AssertResponse(
            """{"header":{"revision":"3"},"succeeded":true,"responses":[{"response_put":{"header":{"revision":"3"}}}]}""",
            await PostAsync(url, "kv/txn",
                """{"compare":[{"key":"Zm9v","target":"CREATE","create_revision":"2"}],"success":[{"request_put":{"key":"Zm9v","value":"MQ=="}}]}"""));

        // A 64-bit integer must not lose precision through a floating-point conversion.
        AssertResponse("""{"header":{"revision":"3"},"ID":"7587848390080962827","TTL":"100"}""",
            await PostAsync(url, "lease/grant", """{"TTL":100,"ID":7587848390080962827}"""));
        AssertResponse("""{"header":{"revision":"3"},"leases":[{"ID":"7587848390080962827"}]}""", await PostAsync(url, "lease/leases", ""));
        AssertResponse("""{"header":{"revision":"4"},"key":"bXkvNjk0ZDczZTg5YzRiYTEwYg=="}""",
            await PostAsync(url, "lock/lock", """{"name":"bXk=","lease":"7587848390080962827"}"""));
        AssertResponse(
            """{"header":{"revision":"4"},"kv":{"key":"bXkvNjk0ZDczZTg5YzRiYTEwYg==","create_revision":"4","mod_revision":"4","version":"1","lease":"7587848390080962827"}}""",
            await PostAsync(url, "election/leader", """{"name":"bXk="}"""));
        AssertResponse(
            """{"header":{"revision":"4"},"version":"3.7.0"}""",
            await PostAsync(url, "maintenance/downgrade", """{"action":"VALIDATE","version":"3.4"}"""));
        Assert.Equal("3.7.0", (await PostAsync(url, "maintenance/status", "{}")).Response["storageVersion"]!.GetValue<string>());
    }

    /// <summary>etcd 3.5 accepts all of these forms.</summary>
    [Theory]
    [InlineData("/v3beta/kv/range", """{"key":"+/8="}""")]
    [InlineData("/v3/kv/range", """{"key":"+/8"}""")]
    [InlineData("/v3/kv/range", """{"key":"-_8="}""")]
    [InlineData("/v3/kv/range", """{"key":"-_8"}""")]
    [InlineData("/v3/kv/range", """{"key":"+/\n8=\r\n"}""")]
    [InlineData("/v3/kv/range", """{"key":"+/8=","limit":5}""")]
    [InlineData("/v3/kv/range", """{"key":"+/8=","limit":"5"}""")]
    [InlineData("/v3/kv/range", """{"key":"+/8=","limit":5.0,"sort_target":null}""")]
    [InlineData("/v3/kv/range", """{"key":"+/8=","sort_order":"ASCEND","sort_target":0}""")]
    [InlineData("/v3/kv/range", """{"key":"+/8=","sortOrder":1,"keysOnly":false}""")]
    [InlineData("/v3/kv/range", """{"key":"+/8=","future_field":{"key":["-"]}}""")]
    public async Task Accepts_the_same_request_variants_as_etcd(string path, string body)
    {
        await using var server = await InProcessServer.StartAsync();
        await PostAsync(server.ClientUrl, "kv/put", """{"key":"+/8=","value":"MQ=="}""");
        using var content = new StringContent(body);

        using var response = await Http.PostAsync(server.ClientUrl + path, content, TestContext.Current.CancellationToken);

        var result = JsonNode.Parse(await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken))!;
        Assert.Equal("MQ==", result["kvs"]?[0]!["value"]!.GetValue<string>());
    }

    /// <summary>The metrics listener does not require a certificate, so that probes can use it.</summary>
    [Fact]
    public async Task The_metrics_listener_does_not_serve_the_JSON_gateway()
    {
        var cluster = await empty.GetAsync();
        var url = cluster.Members[0].MetricsUrl;
        foreach (var path in new[] { "/metrics", "/health", "/livez", "/readyz", "/version" })
        {
            Assert.Equal(HttpStatusCode.OK, (await Http.GetAsync(url + path)).StatusCode);
        }

        foreach (var path in new[] { "kv/put", "kv/range", "maintenance/snapshot", "maintenance/alarm", "watch", "auth/enable" })
        {
            using var body = new StringContent("""{"key":"YQ=="}""", Encoding.UTF8, "application/json");
            Assert.Equal(HttpStatusCode.NotFound, (await Http.PostAsync($"{url}/v3/{path}", body)).StatusCode);
        }

        Assert.Null((await PostAsync(cluster.Endpoints, "kv/range", """{"key":"YQ=="}""")).Response["kvs"]);
    }

    /// <summary>Liveness probes use both parameters: restarting a member fixes neither a quorum loss nor a full store.</summary>
    [Fact]
    public async Task Health_reports_alarms_and_a_missing_leader_unless_they_are_excluded()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var member = cluster.Members[0];
        await PostAsync(member.ClientUrl, "maintenance/alarm", """{"action":"ACTIVATE","memberID":"7","alarm":"NOSPACE"}""");
        Assert.Equal((HttpStatusCode.ServiceUnavailable, "ALARM NOSPACE"), await HealthAsync(member, ""));
        Assert.Equal((HttpStatusCode.OK, ""), await HealthAsync(member, "?exclude=NOSPACE"));

        await Task.WhenAll(cluster.Members.Skip(1).Select(other => other.Process!.TerminateAsync()));
        await LocalCluster.WaitUntilAsync("the member has lost its leader", member, async () =>
            await HealthAsync(member, "?exclude=NOSPACE") == (HttpStatusCode.ServiceUnavailable, "RAFT NO LEADER"));
        Assert.Equal((HttpStatusCode.OK, ""), await HealthAsync(member, "?exclude=NOSPACE&serializable=true"));

        static async Task<(HttpStatusCode, string)> HealthAsync(LocalMember member, string parameters)
        {
            using var response = await Http.GetAsync(member.MetricsUrl + "/health" + parameters);
            return (response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync())!["reason"]!.GetValue<string>());
        }
    }

    /// <summary>A probe must not restart a member because of a failure elsewhere in the cluster.</summary>
    [Fact]
    [Trait("Duration", "slow")]
    public async Task Health_checks_report_their_failures_and_can_be_excluded()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var member = cluster.Members[0];
        Assert.Equal((HttpStatusCode.OK, "ok\n"), await CheckAsync(member, "readyz"));
        Assert.Equal(
            (HttpStatusCode.OK, "[+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\nok\n"),
            await CheckAsync(member, "readyz?verbose"));

        await PostAsync(member.ClientUrl, "maintenance/alarm", """{"action":"ACTIVATE","memberID":"7","alarm":"CORRUPT"}""");
        Assert.Equal(
            (HttpStatusCode.ServiceUnavailable, "[-]data_corruption failed: alarm activated: CORRUPT\n\n"),
            await CheckAsync(member, "readyz/data_corruption"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await CheckAsync(member, "readyz")).Status);
        Assert.Equal((HttpStatusCode.OK, "ok\n"), await CheckAsync(member, "readyz?exclude=data_corruption"));
        Assert.Equal((HttpStatusCode.OK, "ok\n"), await CheckAsync(member, "readyz/follows_leader"));

        await Task.WhenAll(cluster.Members.Skip(1).Select(other => other.Process!.TerminateAsync()));
        await LocalCluster.WaitUntilAsync(
            "the member has lost its leader", member, async () => await CheckAsync(member, "readyz/linearizable_read")
            == (HttpStatusCode.ServiceUnavailable, "[-]linearizable_read failed: etcdserver: no leader\n\n"));
        Assert.Equal((HttpStatusCode.OK, "ok\n"), await CheckAsync(member, "readyz?exclude=data_corruption&exclude=linearizable_read"));
        Assert.Equal(
            (HttpStatusCode.ServiceUnavailable, "[-]follows_leader failed: RAFT NO LEADER\n\n"),
            await CheckAsync(member, "readyz/follows_leader"));
        Assert.Equal((HttpStatusCode.OK, "[+]serializable_read ok\nok\n"), await CheckAsync(member, "livez?verbose"));

        static async Task<(HttpStatusCode Status, string Text)> CheckAsync(LocalMember member, string page)
        {
            using var response = await Http.GetAsync($"{member.MetricsUrl}/{page}");
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    /// <summary>Regression test: learners were never ready, so the operator did not promote them.</summary>
    [Fact]
    public async Task A_learner_is_ready_when_it_has_caught_up()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var learner = cluster.AddMember("b");
        var added = await PostAsync(
            cluster.Members[0].ClientUrl, "cluster/member/add", $$"""{"peerURLs":["{{learner.PeerUrl}}"],"isLearner":true}""");
        Assert.Equal(HttpStatusCode.OK, added.Status);
        cluster.Start(learner, "existing");
        await LocalCluster.WaitUntilAsync("the member is a learner", learner, async () =>
            (await PostAsync(learner.ClientUrl, "maintenance/status", "{}")).Response["isLearner"]?.GetValue<bool>() == true);
        await cluster.WaitUntilReadyAsync(learner);
        using var response = await Http.GetAsync(learner.MetricsUrl + "/readyz/linearizable_read");
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        using var voting = await Http.GetAsync(learner.MetricsUrl + "/readyz/non_learner");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, voting.StatusCode);
    }

    [Fact]
    public async Task Error_messages_and_HTTP_statuses_match_etcd()
    {
        var cluster = await empty.GetAsync();
        foreach (var (path, body, status, code, message) in new (string, string, HttpStatusCode, int, string?)[]
        {
            ("kv/range", "{}", HttpStatusCode.BadRequest, 3, "etcdserver: key is not provided"),
            ("lease/revoke", """{"ID":"5"}""", HttpStatusCode.NotFound, 5, "etcdserver: requested lease not found"),
            ("kv/range", """{"key":"YQ==","revision":99}""", HttpStatusCode.BadRequest, 11, "etcdserver: mvcc: required revision is a future revision"),
            ("kv/put", """{"ky":"YQ=="}""", HttpStatusCode.BadRequest, 3, "etcdserver: key is not provided"),
            ("kv/put", """{"key":"YQ==","key":"YQ=="}""", HttpStatusCode.BadRequest, 3, null),
            ("kv/put", """{"key":"Y"}""", HttpStatusCode.BadRequest, 3, null),
            ("kv/put", "{", HttpStatusCode.BadRequest, 3, null),
            ("kv/put", """{"key":7}""", HttpStatusCode.BadRequest, 3, null),
        })
        {
            var (actual, response) = await PostAsync(cluster.Endpoints, path, body);
            Assert.Equal((status, code), (actual, response["code"]!.GetValue<int>()));
            Assert.Equal(message ?? response["error"]!.GetValue<string>(), response["message"]!.GetValue<string>());
        }
    }

    [Fact]
    public async Task The_hash_route_calls_Hash_unless_the_request_names_a_revision()
    {
        await using var server = await InProcessServer.StartAsync();
        await PostAsync(server.ClientUrl, "kv/put", """{"key":"YQ=="}""");
        await PostAsync(server.ClientUrl, "kv/put", """{"key":"Yg=="}""");

        var current = (await PostAsync(server.ClientUrl, "maintenance/hashkv", "{}")).Response["hash"];
        AssertResponse($$"""{"header":{"revision":"3"},"hash":{{current}}}""", await PostAsync(server.ClientUrl, "maintenance/hash", "{}"));
        foreach (var request in new[] { """{"revision":"2"}""", """{"revision":0}""" })
        {
            Assert.Equal(
                (await PostAsync(server.ClientUrl, "maintenance/hashkv", request)).Response.ToJsonString(),
                (await PostAsync(server.ClientUrl, "maintenance/hash", request)).Response.ToJsonString());
        }
    }

    [Fact]
    public async Task A_watch_responds_with_one_line_for_each_message()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        await PostAsync(cluster.Endpoints, "kv/put", """{"key":"Zm9v","value":"MQ=="}""");
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{cluster.Endpoints}/v3/watch");
        request.Content = new StringContent("""{"create_request":{"key":"Zm9v","start_revision":"2"}}""");
        using var response = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, TestContext.Current.CancellationToken);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(TestContext.Current.CancellationToken));

        Assert.True((await NextAsync())["created"]!.GetValue<bool>());
        Assert.Equal("MQ==", (await NextAsync())["events"]![0]!["kv"]!["value"]!.GetValue<string>());
        await PostAsync(cluster.Endpoints, "kv/deleterange", """{"key":"Zm9v"}""");
        Assert.Equal("DELETE", (await NextAsync())["events"]![0]!["type"]!.GetValue<string>());

        async Task<JsonNode> NextAsync() =>
            JsonNode.Parse((await lines.ReadLineAsync(TestContext.Current.CancellationToken))!)!["result"]!;
    }

    [Theory]
    [InlineData(32, HttpStatusCode.OK)]
    [InlineData(33, HttpStatusCode.BadRequest)]
    public async Task Transactions_nest_as_deeply_as_through_gRPC(int levels, HttpStatusCode expected)
    {
        var cluster = await empty.GetAsync();
        var body = """{"success":[{"request_range":{"key":"YQ=="}}]}""";
        for (var level = 0; level < levels; level++)
        {
            body = $$"""{"success":[{"request_txn":{{body}}}]}""";
        }

        using var content = new StringContent(body);
        using var response = await Http.PostAsync($"{cluster.Endpoints}/v3/kv/txn", content, TestContext.Current.CancellationToken);

        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    public async Task An_invalid_request_closes_its_stream()
    {
        var cluster = await empty.GetAsync();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{cluster.Endpoints}/v3/watch");
        request.Content = new StringContent("""{"create_request":{"key":"Zm9v"}}{"create_request":{"key":7}}""");
        using var response = await Http.SendAsync(request, TestContext.Current.CancellationToken);
        var lines = (await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken)).TrimEnd().Split('\n');
        Assert.Equal(3, JsonNode.Parse(lines[^1])!["error"]!["grpc_code"]!.GetValue<int>());
    }

    private static async Task<(HttpStatusCode Status, JsonNode Response)> PostAsync(string url, string path, string body)
    {
        using var content = new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await Http.PostAsync($"{url}/v3/{path}", content, TestContext.Current.CancellationToken);
        return (response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken))!);
    }

    /// <summary>Compares a response with the expected JSON, ignoring member-specific header fields.</summary>
    private static void AssertResponse(string expected, (HttpStatusCode Status, JsonNode Response) actual)
    {
        Assert.Equal(HttpStatusCode.OK, actual.Status);
        var header = actual.Response["header"]!.AsObject();
        foreach (var own in new[] { "cluster_id", "member_id", "raft_term" })
        {
            Assert.True(header.Remove(own));
        }

        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), actual.Response), actual.Response.ToJsonString());
    }
}
