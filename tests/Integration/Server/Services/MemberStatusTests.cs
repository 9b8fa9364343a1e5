// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Services;

public sealed class MemberStatusTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Streams_status_updates_for_initialization_leadership_and_alarms()
    {
        await using var server = await InProcessServer.StartAsync("--initial-cluster-state=await");
        using var client = GrpcChannel.ForAddress(server.ClientUrl);
        using var peer = GrpcChannel.ForAddress(server.PeerUrl);
        using var stream = new MemberStatus.MemberStatusClient(client).Watch(new(), cancellationToken: Stop);

        var uninitialized = await NextAsync(stream, _ => true);
        Assert.Equal(IdentityResponse.Types.State.Awaiting, uninitialized.Identity.State);
        Assert.True(uninitialized.VolumeBytes >= uninitialized.VolumeFreeBytes && uninitialized.VolumeBytes > 0);

        await new Bootstrap.BootstrapClient(peer).InitializeAsync(new() { ClusterId = 5, MemberId = 7, FormNewCluster = true }, cancellationToken: Stop);
        var leading = await NextAsync(stream, status => status.Leader != 0);
        Assert.Equal((5UL, 7UL, 7UL), (leading.Identity.ClusterId, leading.Identity.MemberId, leading.Leader));
        Assert.True(leading.Term > 0 && leading.LastLogTerm > 0 && leading.LastLogIndex > 0 && leading.QuotaBytes > 0);

        await new Maintenance.MaintenanceClient(client).AlarmAsync(
            new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = 7 }, cancellationToken: Stop);
        var alarmed = await NextAsync(stream, status => status.Alarms.Count > 0);
        Assert.Equal(new AlarmMember { Alarm = AlarmType.Nospace, MemberID = 7 }, Assert.Single(alarmed.Alarms));
    }

    private static async Task<WatchStatusResponse> NextAsync(
        AsyncServerStreamingCall<WatchStatusResponse> stream, Func<WatchStatusResponse, bool> condition)
    {
        while (await stream.ResponseStream.MoveNext(Stop))
        {
            if (condition(stream.ResponseStream.Current))
                return stream.ResponseStream.Current;
        }

        throw new InvalidOperationException("the server ended the stream");
    }
}
