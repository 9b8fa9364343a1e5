// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.KeyValue.Standby;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls.Methods;

namespace Raft.Server.Tests.Auditing;

/// <summary>Calls every method of the table through gRPC, the fast path and each route of the gateway.</summary>
public sealed class MethodTableTests : IDisposable
{
    private const string Password = "root-password-0";

    private readonly AuditFile _log = new();

    /// <summary>A member that drains asks its clients to leave, so that call comes last.</summary>
    private static IEnumerable<MethodPolicy> Methods => MethodTable.All.OrderBy(method => method.Name == "Drain");

    public void Dispose() => _log.Dispose();

    [Fact]
    public void A_method_without_a_row_prevents_the_start()
    {
        var error = Assert.Throws<InvalidOperationException>(() => MethodTable.Get("etcdserverpb.KV", "Forgotten"));
        Assert.Contains("KV/Forgotten has no row", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("administration", "administration")]
    [InlineData("writes", "administration write")]
    [InlineData("all", "administration write read")]
    public async Task Each_call_has_one_line_if_the_level_includes_its_kind(string level, string classes)
    {
        List<string> expected = ["administration Member/Start", "administration Member/Stop", "write KV/Put"];
        await using (var server = await InProcessServer.StartAsync(_log.Options(level)))
        {
            using var channel = GrpcChannel.ForAddress(server.ClientUrl);
            await new KV.KVClient(channel).PutAsync(new() { Key = MethodCaller.LeaderKey });
            using var caller = new MethodCaller(server.ClientUrl, server.PeerUrl);
            foreach (var method in Methods)
            {
                var calls = await caller.CallAsync(method);
                expected.AddRange(calls.Select(_ => $"{method.Kind.ToString().ToLowerInvariant()} {method.ShortName}"));
                expected.AddRange(calls.Where(_ => method.ShortName == "Watch/Watch").Select(_ => "read Watch/Create"));
            }
        }

        Assert.Equal(
            expected.Where(line => classes.Split(' ').Contains(line.Split(' ')[0])).Order(),
            _log.Lines.Where(line => (string?)line["method"] != "Member/RaiseClusterVersion") // it races with the call that does the same
                .Select(line => $"{line["audit"]} {line["method"]}").Order());
    }

    [Fact]
    public async Task Each_call_without_the_required_access_has_one_denial()
    {
        var expected = new List<string>();
        await using (var server = await InProcessServer.StartAsync(_log.Options("administration")))
        {
            await EnableAuthenticationAsync(server.ClientUrl);
            using var caller = new MethodCaller(server.ClientUrl, server.PeerUrl);
            foreach (var method in Methods.Where(method => method.Access is Access.User or Access.Root || method.Name == "Authenticate"))
                expected.AddRange((await caller.CallAsync(method)).Select(_ => method.ShortName.Replace("Watch/Watch", "Watch/Create")));
        }

        var denials = _log.Lines.Where(line => (string?)line["audit"] == "denial").ToList();
        Assert.Equal(expected.Order(), denials.Select(line => (string)line["method"]!).Order());
        Assert.All(denials, line => Assert.Equal(("denied", null), ((string?)line["result"], (string?)line["user"])));
    }

    [Fact]
    public async Task A_missing_permission_and_an_invalid_token_are_denials()
    {
        await using (var server = await InProcessServer.StartAsync(_log.Options("administration")))
        {
            Metadata root = [new("token", await EnableAuthenticationAsync(server.ClientUrl))];
            using var channel = GrpcChannel.ForAddress(server.ClientUrl);
            var (kv, auth) = (new KV.KVClient(channel), new Auth.AuthClient(channel));
            await auth.UserAddAsync(new() { Name = "guest", Password = Password }, root);
            foreach (var token in new[] { (await auth.AuthenticateAsync(new() { Name = "guest", Password = Password })).Token, "invalid" })
            {
                Metadata caller = [new("token", token)];
                await Assert.ThrowsAsync<RpcException>(() => kv.PutAsync(new() { Key = MethodCaller.LeaderKey }, caller).ResponseAsync);
            }
        }

        var denials = _log.Lines.Where(line => (string?)line["audit"] == "denial");
        Assert.Equal(["PermissionDenied guest", "Unauthenticated "], denials.Select(line => $"{line["code"]} {line["user"]}").Order());
    }

    [Fact]
    public async Task No_line_or_span_has_a_value_a_password_or_a_token()
    {
        await using var collector = await TraceCollector.StartAsync();
        await using var cluster = await LocalCluster.StartAsync(
            size: 1, [.. _log.Options("all"), .. collector.Options, "--distributed-tracing-sampling-rate=1000000", "--bcrypt-cost=4"]);
        var member = cluster.Members[0];
        using var caller = new MethodCaller(member.ClientUrl, member.PeerUrl) { Token = await EnableAuthenticationAsync(member.ClientUrl) };
        var auth = new Auth.AuthClient(cluster.GetChannel(member));
        using var http = new HttpClient();

        await Record.ExceptionAsync(() => auth.AuthenticateAsync(new() { Name = Password, Password = "root" }).ResponseAsync);
        Metadata root = [new("token", caller.Token)];
        await Record.ExceptionAsync(() => auth.UserChangePasswordAsync(new() { Name = $"root:{Password}" }, root).ResponseAsync);
        await http.PostAsync($"{member.ClientUrl}/v3/kv/put", new StringContent($$"""{"key":"YQ==","lease":"{{MethodCaller.Secret}}"}"""));
        foreach (var method in Methods.Where(method => method.Name != "AuthDisable"))
            await caller.CallAsync(method);
        await Until.TrueAsync("the last span arrives", () => collector.Spans.Any(span => span.Name == "raft.v1.Bootstrap/Drain"));
        await _log.AwaitAsync("Bootstrap/Drain");

        await _log.AwaitAsync("Auth/UserAdd", line => $"{line["user"]} {line["auth"]} {line["result"]}" == "root token ok");
        var spans = collector.Requests.Select(bytes => bytes.ToString(Encoding.Latin1));
        var text = await File.ReadAllTextAsync(_log.Path) + string.Concat(spans);
        var encoded = ByteString.CopyFromUtf8(MethodCaller.Secret).ToBase64();
        foreach (var secret in new[] { MethodCaller.Secret, encoded, Password, caller.Token })
            Assert.DoesNotContain(secret, text, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"\$2[aby]\$", text);
    }

    [Fact]
    public async Task A_learner_serves_only_the_methods_of_its_column()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var learner = await cluster.AddLearnerAsync();
        using var caller = new MethodCaller(learner.ClientUrl, learner.PeerUrl);

        // Only the leader can raise the version, so a learner refuses that itself.
        foreach (var method in Methods.Where(method => method.Name != "RaiseClusterVersion"))
        {
            Assert.All(await caller.CallAsync(method), error => Assert.True(
                error.Contains(NodeError.NotForLearner.Message, StringComparison.Ordinal) != method.Has(MethodTraits.OnLearner),
                $"{method.ShortName}: {error}"));
        }
    }

    [Fact]
    public async Task A_frozen_source_refuses_only_the_methods_of_its_column_and_logs_the_freeze()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1, _log.Options("administration"));
        var (member, channel) = (cluster.Members[0], cluster.GetChannel(cluster.Members[0]));
        var header = (await new KV.KVClient(channel).PutAsync(new() { Key = MethodCaller.LeaderKey })).Header;
        await new Standby.StandbyClient(channel).ChangeAsync(new() { ClusterId = header.ClusterId, Freeze = 1 });
        using var caller = new MethodCaller(member.ClientUrl, member.PeerUrl);

        // The state machine decides about the commands for users.
        foreach (var method in Methods.Where(method => method is not { Service: "etcdserverpb.Auth", Kind: not MethodKind.Read }))
        {
            var refusal = method.Name == "LeaseKeepAlive" ? NodeError.RenewalsStopped.Message : StandbyErrors.Frozen.Message;
            // A standby accepts quotas, but a frozen source would lose them at the promotion.
            var isRefused = method.Has(MethodTraits.NotOnStandby) || method.Name == "SetQuota";
            Assert.All(await caller.CallAsync(method), error => Assert.True(
                error.Contains(refusal, StringComparison.Ordinal) == isRefused, $"{method.ShortName}: {error}"));
        }

        Assert.Equal("Freeze", (string?)(await _log.AwaitAsync("Standby/Change"))["target"]!["action"]);
    }

    /// <summary>Returns the token of root.</summary>
    private static async Task<string> EnableAuthenticationAsync(string url)
    {
        using var channel = GrpcChannel.ForAddress(url);
        var auth = new Auth.AuthClient(channel);
        await new KV.KVClient(channel).PutAsync(new() { Key = MethodCaller.LeaderKey });
        await auth.UserAddAsync(new() { Name = "root", Password = Password });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
        return (await auth.AuthenticateAsync(new() { Name = "root", Password = Password })).Token;
    }
}
