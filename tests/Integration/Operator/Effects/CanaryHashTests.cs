// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Grpc.Core;
using k8s.Models;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Raft.Operator.Api;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Effects.Execution;
using Raft.Operator.Effects.Members;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;
using Raft.Protocol.Etcd;

namespace Raft.Operator.Effects.Tests;

/// <summary>The operator waits long for the hash of a large store, but not for a member that has failed.</summary>
public sealed class CanaryHashTests
{
    private readonly RaftCluster _cluster = new()
    {
        Metadata = new V1ObjectMeta { Name = "store", NamespaceProperty = "space", Uid = "uid" },
        Spec = new RaftClusterSpec { Replicas = 1, Version = "1", Tls = new TlsSpec { Enabled = false } },
    };

    [Fact]
    public async Task A_member_gets_most_of_an_hour_to_hash_30_GB()
    {
        const string Address = "127.0.0.84";
        var maintenance = new FailingHash();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(maintenance).AddGrpc();
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Parse(Address), 2379, listen => listen.Protocols = HttpProtocols.Http2));
        await using var member = builder.Build();
        member.MapGrpcService<FailingHash>();
        member.MapGrpcService<EmptyMemberList>();
        await member.StartAsync();
        using var clients = new MemberClients(new SecretStore(KnownObjects.Create(), []));
        var pod = new V1Pod
        {
            Metadata = new() { Name = "store-0", Uid = "pod", Labels = Labels.All(_cluster) },
            Spec = new() { Containers = [] },
            Status = new() { PodIP = Address },
        };

        // The hash fails, so the executor never gets to the PVC.
        var step = new UpgradeStep.VerifyCanary("test", PodView.From(pod, ClusterNames.Of(_cluster))!, null!, [], 30_000_000_000);
        await Assert.ThrowsAsync<RpcException>(() => new UpgradeExecutor(clients, null!, null!, null!).ExecuteAsync(_cluster, step, default));

        Assert.InRange(maintenance.Remaining.TotalMinutes, 50, 60);
    }

    [Fact]
    public async Task A_hash_fails_before_its_deadline_if_the_member_goes_silent()
    {
        await using var process = new MemberProcess(_cluster, "store-0", "127.0.0.85", mounted: null);
        using var member = new MemberClient("store-0", process.Address, 2379, credentials: null);
        await Until.TrueAsync("the member responds", async () =>
            await Record.ExceptionAsync(() => member.Status.Watch(new()).ResponseStream.MoveNext()) is null);
        await process.SuspendAsync();

        var error = await Assert.ThrowsAsync<RpcException>(() =>
            member.Maintenance.HashKVAsync(new(), deadline: DateTime.UtcNow.AddMinutes(2)).ResponseAsync);

        Assert.NotEqual(StatusCode.DeadlineExceeded, error.StatusCode);
    }

    private sealed class FailingHash : Maintenance.MaintenanceBase
    {
        public TimeSpan Remaining { get; private set; }

        public override Task<StatusResponse> Status(StatusRequest request, ServerCallContext context) =>
            Task.FromResult(new StatusResponse { Header = new() });

        public override Task<HashKVResponse> HashKV(HashKVRequest request, ServerCallContext context)
        {
            Remaining = context.Deadline - DateTime.UtcNow;
            throw new RpcException(new(StatusCode.Aborted, "test"));
        }
    }

    private sealed class EmptyMemberList : Cluster.ClusterBase
    {
        public override Task<MemberListResponse> MemberList(MemberListRequest request, ServerCallContext context) =>
            Task.FromResult(new MemberListResponse());
    }
}
