// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using static Raft.Protocol.Etcd.DowngradeRequest.Types;

namespace Raft.Server.Tests.Services;

/// <summary>Tests Maintenance.Downgrade. <c>tests/Integration/Differential</c> compares its responses with those of etcd.</summary>
public sealed class DowngradeTests
{
    [Fact]
    public async Task Every_member_reports_an_enabled_downgrade()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var leader = await cluster.WaitForLeaderAsync();
        var follower = cluster.Members.First(member => member != leader);
        var (first, second) = (MaintenanceOf(cluster, leader), MaintenanceOf(cluster, follower));
        Assert.Equal("3.7.0", (await first.DowngradeAsync(Request(DowngradeAction.Validate, "3.4.0"))).Version);
        Assert.Equal(new DowngradeInfo(), (await second.StatusAsync(new())).DowngradeInfo);

        // Send the request to a follower to exercise forwarding.
        var enabled = await second.DowngradeAsync(Request(DowngradeAction.Enable, "3.4.7"));

        Assert.Equal("3.7.0", enabled.Version);
        Assert.NotEqual(0ul, enabled.Header.MemberId);
        await AssertRejectedAsync(
            first, Request(DowngradeAction.Enable, "3.4.0"), StatusCode.FailedPrecondition,
            "etcdserver: cluster has a downgrade job in progress");
        await AssertRejectedAsync(
            second, Request(DowngradeAction.Validate, "3.4.0"), StatusCode.FailedPrecondition,
            "etcdserver: cluster has a downgrade job in progress");
        Assert.Equal(new DowngradeInfo { Enabled = true, TargetVersion = "3.4.0" }, (await first.StatusAsync(new())).DowngradeInfo);
        Assert.Equal(new DowngradeInfo { Enabled = true, TargetVersion = "3.4.0" }, (await second.StatusAsync(new())).DowngradeInfo);
        using var http = new HttpClient();
        Assert.Contains(
            "\"downgrade\":\"3.4.0\"", await http.GetStringAsync(follower.ClientUrl + "/version", TestContext.Current.CancellationToken),
            StringComparison.Ordinal);

        // Unlike in etcd 3.5, a member can restart during a downgrade.
        await follower.Process!.KillAsync();
        cluster.Start(follower);
        await cluster.WaitUntilReadyAsync(follower);
        await first.DowngradeAsync(Request(DowngradeAction.Cancel, ""));
        await AssertRejectedAsync(
            second, Request(DowngradeAction.Cancel, ""), StatusCode.FailedPrecondition, "etcdserver: no inflight downgrade job");
        // Status returns local state, which can be stale. Call Validate first, because it waits for the member to catch up.
        await second.DowngradeAsync(Request(DowngradeAction.Validate, "3.4.0"));
        Assert.False((await second.StatusAsync(new())).DowngradeInfo.Enabled);
        Assert.DoesNotContain(
            "downgrade", await http.GetStringAsync(follower.ClientUrl + "/version", TestContext.Current.CancellationToken),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Accepts_only_earlier_minor_versions_down_to_3_4()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var maintenance = MaintenanceOf(cluster, cluster.Members[0]);

        foreach (var version in new[] { "3.4", "3.4.0", "3.4.16", "03.04.00", "3.4.0-rc.1+build", "3.4.0-", "3.5.0", "3.6" })
        {
            await maintenance.DowngradeAsync(Request(DowngradeAction.Validate, version));
        }

        foreach (var version in new[] { "3.7.0", "3.7", "3.3.0", "3.8.0", "4.4.0", "2.4.0" })
        {
            await AssertRejectedAsync(
                maintenance, Request(DowngradeAction.Enable, version), StatusCode.InvalidArgument,
                "etcdserver: invalid downgrade target version");
        }

        foreach (var version in new[] { "", "3", "junk", "v3.4.0", " 3.4.0", "3.4.0 ", "3.4.x", "3.4.0.0", "3.4-rc", "3.-4.0", "3.4.0-rc_1", "99999999999999999999.4.0", "3.4.0\n" })
        {
            await AssertRejectedAsync(
                maintenance, Request(DowngradeAction.Validate, version), StatusCode.InvalidArgument,
                "etcdserver: wrong downgrade target version format");
        }

        await AssertRejectedAsync(maintenance, Request((DowngradeAction)7, "3.4.0"), StatusCode.Unknown, "etcdserver: unknown method");
    }

    private static async Task AssertRejectedAsync(
        Maintenance.MaintenanceClient maintenance, DowngradeRequest request, StatusCode code, string text)
    {
        var rejection = await Assert.ThrowsAsync<RpcException>(() => maintenance.DowngradeAsync(request).ResponseAsync);
        Assert.Equal((code, text), (rejection.StatusCode, rejection.Status.Detail));
    }

    private static DowngradeRequest Request(DowngradeAction action, string version) => new() { Action = action, Version = version };

    private static Maintenance.MaintenanceClient MaintenanceOf(LocalCluster cluster, LocalMember member) => new(cluster.GetChannel(member));
}
