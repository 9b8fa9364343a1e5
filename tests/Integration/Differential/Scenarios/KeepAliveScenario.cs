// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Differential.Tests.Comparison;
using Raft.Differential.Tests.Servers;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Scenarios;

/// <summary>Compares lease renewal on a stream whose token becomes invalid, and on streams opened without a valid token.</summary>
internal static class KeepAliveScenario
{
    private const long LeaseId = 1001;
    private const string Root = "root";
    private const string User = "alice";
    private const string AfterDeletion = "renewal on the same stream after the user was deleted";

    public static async Task RunAsync(ScenarioReport report)
    {
        await using var etcd = await TestServers.StartEtcdAsync();
        await using var raft = await TestServers.StartRaftAsync();
        var (expected, actual) = (await RenewAsync(etcd), await RenewAsync(raft));
        foreach (var (request, result) in expected)
        {
            report.Compare(request, result, actual[request], request == AfterDeletion ? KnownDifference.RenewalErrors : null);
        }
    }

    private static async Task<Dictionary<string, string>> RenewAsync(LocalCluster cluster)
    {
        var channel = cluster.GetChannel(cluster.Members[0]);
        var (auth, leases) = (new Auth.AuthClient(channel), new Lease.LeaseClient(channel));
        await leases.LeaseGrantAsync(new() { ID = LeaseId, TTL = 1000 });
        await auth.RoleAddAsync(new() { Name = Root });
        foreach (var user in new[] { Root, User }) await auth.UserAddAsync(new() { Name = user, Password = user });
        await auth.UserGrantRoleAsync(new() { User = Root, Role = Root });
        await auth.AuthEnableAsync(new());
        var (root, token) = (await LoginAsync(auth, Root), await LoginAsync(auth, User));

        var results = new Dictionary<string, string>();
        using var stream = leases.LeaseKeepAlive(token);
        results["renewal with a valid token"] = await RenewAsync(stream);
        await auth.UserDeleteAsync(new() { Name = User }, root);
        results[AfterDeletion] = await RenewAsync(stream);
        (string, Metadata)[] callers =
        [
            ("the token of a deleted user", token), ("an unknown token", new Metadata { { "token", "unknown.7" } }), ("no token", []),
        ];
        foreach (var (name, metadata) in callers)
        {
            using var another = leases.LeaseKeepAlive(metadata);
            results[$"renewal on a new stream with {name}"] = await RenewAsync(another);
        }

        return results;
    }

    private static async Task<Metadata> LoginAsync(Auth.AuthClient auth, string user) =>
        new() { { "token", (await auth.AuthenticateAsync(new() { Name = user, Password = user })).Token } };

    private static async Task<string> RenewAsync(AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream)
    {
        try
        {
            return await stream.RenewAsync(new() { ID = LeaseId }) is { } response ? $"TTL {response.TTL}" : "the end of the stream";
        }
        catch (RpcException rejection)
        {
            return RpcResult.From(rejection).ToString();
        }
    }
}
