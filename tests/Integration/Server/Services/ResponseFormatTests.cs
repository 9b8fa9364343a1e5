// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Services;

/// <summary>
/// Verifies that the server reproduces the formatting inconsistencies between etcd's services; see <c>docs/reference/compatibility.md</c>.
/// </summary>
public sealed class ResponseFormatTests(EmptyCluster empty)
{
    [Fact]
    public async Task Headers_alarms_and_URLs_use_the_etcd_format()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var channel = cluster.GetChannel(cluster.Members[0]);
        var (members, maintenance) = (new Cluster.ClusterClient(channel), new Maintenance.MaintenanceClient(channel));

        var list = await members.MemberListAsync(new() { Linearizable = true });
        Assert.Equal(0, list.Header.Revision);
        Assert.Null((await maintenance.DefragmentAsync(new())).Header);
        Assert.Null((await maintenance.MoveLeaderAsync(new() { TargetID = list.Members[0].ID })).Header);

        await maintenance.AlarmAsync(new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = 7 });
        await maintenance.AlarmAsync(new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Corrupt });
        Assert.Equal(
            ["alarm:CORRUPT ", "memberID:7 alarm:NOSPACE "], (await maintenance.StatusAsync(new())).Errors.Order(StringComparer.Ordinal));

        var badUrl = await Assert.ThrowsAsync<RpcException>(
            async () => await members.MemberAddAsync(new() { PeerURLs = { "http://127.0.0.1:1/" } }));
        Assert.Equal("etcdserver: given member URLs are invalid", badUrl.Status.Detail);
        var unknown = await Assert.ThrowsAsync<RpcException>(
            async () => await members.MemberUpdateAsync(new() { ID = 7, PeerURLs = { "http://" } }));
        Assert.Equal("etcdserver: member not found", unknown.Status.Detail);
    }

    [Theory]
    [InlineData("etcdserverpb.KV", "Defragment")]
    [InlineData("etcdserverpb.Nothing", "Put")]
    public async Task Responds_to_unknown_methods_with_UNIMPLEMENTED(string service, string name)
    {
        var cluster = await empty.GetAsync();
        var put = Marshallers.Create(static (PutRequest request) => request.ToByteArray(), PutRequest.Parser.ParseFrom);
        var method = new Method<PutRequest, PutRequest>(MethodType.Unary, service, name, put, put);
        var calls = cluster.GetChannel(cluster.Members[0]).CreateCallInvoker();
        var rejection = await Assert.ThrowsAsync<RpcException>(() => calls.AsyncUnaryCall(method, null, default, new()).ResponseAsync);
        Assert.Equal(StatusCode.Unimplemented, rejection.StatusCode);
        Assert.Equal("Method is unimplemented.", rejection.Status.Detail);
    }
}
