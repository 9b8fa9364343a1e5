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
    public async Task A_hash_of_30_GB_gets_most_of_an_hour_in_the_background_and_ends_with_its_pod()
    {
        const string Address = "127.0.0.84";
        var maintenance = new StalledHash();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(maintenance).AddGrpc();
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Parse(Address), 2379, listen => listen.Protocols = HttpProtocols.Http2));
        await using var member = builder.Build();
        member.MapGrpcService<StalledHash>();
        member.MapGrpcService<EmptyMemberList>();
        await member.StartAsync();
        using var clients = new MemberClients(new SecretStore(KnownObjects.Create(), []));
        var pod = new V1Pod
        {
            Metadata = new() { Name = "store-0", Uid = "pod", Labels = Labels.All(_cluster) },
            Spec = new() { Containers = [] },
            Status = new() { PodIP = Address },
        };

        var canary = PodView.From(pod, ClusterNames.Of(_cluster))!;
        using var hashes = new CanaryHashes(clients, TimeProvider.System);

        await hashes.StartAsync(_cluster, new("test", canary, [], 30_000_000_000), default);

        var (deadline, canceled) = await maintenance.Call.Task.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.InRange((deadline - DateTime.UtcNow).TotalMinutes, 50, 60);
        Assert.True(hashes.Read(_cluster, [canary]) is { Verdict: null, Error: null });
        Assert.Null(hashes.Read(_cluster, [canary with { Restarts = 1 }]));
        await Until.TrueAsync("the hash is canceled", () => canceled.IsCancellationRequested);
    }

    [Fact]
    [Trait("Duration", "slow")]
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

    private sealed class StalledHash : Maintenance.MaintenanceBase
    {
        public TaskCompletionSource<(DateTime Deadline, CancellationToken Canceled)> Call { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override Task<StatusResponse> Status(StatusRequest request, ServerCallContext context) =>
            Task.FromResult(new StatusResponse { Header = new() });

        public override Task<HashKVResponse> HashKV(HashKVRequest request, ServerCallContext context)
        {
            Call.SetResult((context.Deadline, context.CancellationToken));
            return new TaskCompletionSource<HashKVResponse>().Task.WaitAsync(context.CancellationToken);
        }
    }

    private sealed class EmptyMemberList : Cluster.ClusterBase
    {
        public override Task<MemberListResponse> MemberList(MemberListRequest request, ServerCallContext context) =>
            Task.FromResult(new MemberListResponse());
    }
}
