// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Server.Tests.Guarantees.MemberCalls;

namespace Raft.Server.Tests.Guarantees;

/// <summary>Provokes errors, and compares the fate of each write with the table "Can I repeat a write?" in the manual.</summary>
public sealed class WriteOutcomeTests
{
    private static readonly string[] Page = File.ReadAllLines(Repository.Find("docs/guarantees.md"));
    private static readonly ByteString Large = ByteString.CopyFrom(new byte[900_000]);

    [Fact]
    public async Task A_write_that_takes_effect_after_its_error_has_a_code_with_an_unknown_outcome()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 2);
        var leader = await cluster.WaitForLeaderAsync();
        var follower = cluster.Members.Single(member => member != leader);
        var client = new MemberCalls(cluster, leader);
        await client.WriteAsync(Put("early"));

        // A leader that has noticed the fault would not accept the write.
        await follower.Process!.KillAsync();
        var error = await Assert.ThrowsAsync<RpcException>(() => client.WriteAsync(Put("late")));
        cluster.Restart(follower);

        Assert.Equal("unknown", FindOutcome(error.StatusCode));
        await LocalCluster.WaitUntilAsync("the write has taken effect", leader, async () => (await client.ListAllAsync()).Count == 2);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_repetition_without_its_response_reports_only_that_the_request_was_executed(bool comparisonHolds)
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var client = OfAll(cluster)[0];
        await new BulkClient(client.Channel).FillAsync("large/", keys: 2, Large.Length);
        var session = await new Sessions.SessionsClient(client.Channel).OpenAsync(new());
        var stamp = new Metadata { { "raft-session", $"{session.Session}" }, { "raft-sequence", "1" } };
        var list = new RequestOp { RequestRange = new() { Key = Bytes("large/"), RangeEnd = Bytes("large0") } };
        var version = comparisonHolds ? 0 : 7;
        var request = new TxnRequest
        {
            Compare = { new Compare { Key = Bytes("key"), Target = Compare.Types.CompareTarget.Version, Version = version } },
            Success = { Put("key"), list },
            Failure = { list },
        };
        await client.Kv.TxnAsync(request, stamp);

        var error = await Assert.ThrowsAsync<RpcException>(() => client.Kv.TxnAsync(request, stamp).ResponseAsync);

        Assert.StartsWith("it was executed", FindOutcome(error.StatusCode), StringComparison.Ordinal);
        Assert.Equal(comparisonHolds ? 1 : 0, (await client.Kv.RangeAsync(Get("key").RequestRange)).Kvs.Sum(pair => pair.Version));
    }

    [Fact]
    public async Task A_write_that_the_server_refuses_has_no_effect()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1, "--bcrypt-cost=4");
        var client = OfAll(cluster)[0];
        var auth = new Auth.AuthClient(client.Channel);
        var key = Bytes("key");
        await client.Leases.LeaseGrantAsync(new() { ID = 1, TTL = 600 });

        await AssertRefusedAsync(StatusCode.InvalidArgument, client.Kv.PutAsync(new() { Key = Bytes(new('k', 10_000)) }));
        await AssertRefusedAsync(StatusCode.NotFound, client.Kv.PutAsync(new() { Key = key, Lease = 404 }));
        await AssertRefusedAsync(StatusCode.FailedPrecondition, client.Leases.LeaseGrantAsync(new() { ID = 1, TTL = 900 }));
        await AssertRefusedAsync(StatusCode.OutOfRange, client.Leases.LeaseGrantAsync(new() { ID = 2, TTL = long.MaxValue }));
        await AssertRefusedAsync(
            StatusCode.ResourceExhausted, client.Kv.PutAsync(new() { Key = key, Value = ByteString.CopyFrom(new byte[3_000_000]) }));

        await auth.UserAddAsync(new() { Name = "guest", Password = "guest" });
        await auth.UserAddAsync(new() { Name = "root", Password = "root" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
        var root = await LogInAsync("root");
        await AssertRefusedAsync(StatusCode.PermissionDenied, client.Kv.PutAsync(new() { Key = key }, await LogInAsync("guest")));
        await AssertRefusedAsync(StatusCode.Unauthenticated, client.Kv.PutAsync(new() { Key = key }, [new("token", "expired.1")]));
        var full = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = 1 };
        await new Maintenance.MaintenanceClient(client.Channel).AlarmAsync(full, root);
        await AssertRefusedAsync(StatusCode.ResourceExhausted, client.Kv.PutAsync(new() { Key = key }, root));

        Assert.Equal(1, (await client.Kv.RangeAsync(new() { Key = key }, root)).Header.Revision);
        Assert.Equal([1], (await client.Leases.LeaseLeasesAsync(new(), root)).Leases.Select(lease => lease.ID));
        Assert.Equal(600, (await client.Leases.LeaseTimeToLiveAsync(new() { ID = 1 }, root)).GrantedTTL);

        async Task<Metadata> LogInAsync(string user) =>
            [new("token", (await auth.AuthenticateAsync(new() { Name = user, Password = user })).Token)];
    }

    [Fact]
    public async Task A_response_above_the_limit_of_the_client_follows_an_applied_write_and_lacks_the_prefix_of_the_server()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var client = new BulkClient(cluster.GetChannel(cluster.Members[0]));
        await client.FillAsync("large/", keys: 5, Large.Length);
        var delete = new DeleteRangeRequest { Key = Bytes("large/"), RangeEnd = Bytes("large0"), PrevKv = true };

        var error = await Assert.ThrowsAsync<RpcException>(() => client.Kv.DeleteRangeAsync(delete).ResponseAsync);

        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
        Assert.DoesNotMatch("^(etcd|raft)server:", error.Status.Detail);
        Assert.Equal(0, await client.CountAsync("large/"));
    }

    private static async Task AssertRefusedAsync<TResponse>(StatusCode expected, AsyncUnaryCall<TResponse> call)
    {
        var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);

        Assert.Equal((expected, "no"), (error.StatusCode, FindOutcome(error.StatusCode)));
    }

    /// <summary>Returns the second cell of the first row that names the code.</summary>
    private static string FindOutcome(StatusCode code) => Page
        .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
        .First(cells => cells is ["", var codes, _, ..] && codes.Contains($"`{code}`", StringComparison.Ordinal))[2];
}
