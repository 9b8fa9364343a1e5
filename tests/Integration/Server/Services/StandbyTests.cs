// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Phase = Raft.Protocol.V1.StandbyState.Types.Phase;

namespace Raft.Server.Tests.Services;

/// <summary>A newly imported standby. The tests take the agent's part.</summary>
public sealed class StandbyTests : IAsyncLifetime
{
    private const ulong ClusterId = 5;

    private readonly Auditing.AuditFile _log = new();
    private InProcessServer _server = null!;
    private GrpcChannel _channel = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private Standby.StandbyClient Client => new(_channel);

    public async ValueTask InitializeAsync()
    {
        await using var source = await InProcessServer.StartAsync();
        _server = await InProcessServer.StartAsync(
            ["--initial-cluster-state=await", "--hold-cluster-version", .. _log.Options("administration")]);
        _channel = GrpcChannel.ForAddress(_server.ClientUrl);
        using var sourceChannel = GrpcChannel.ForAddress(source.ClientUrl);
        using var peer = GrpcChannel.ForAddress(_server.PeerUrl);
        using var snapshot = new Maintenance.MaintenanceClient(sourceChannel).Snapshot(new(), cancellationToken: Stop);
        using var import = new Bootstrap.BootstrapClient(peer).InitializeFrom(cancellationToken: Stop);

        var start = new RestoreStart { ClusterId = ClusterId, MemberId = 7, Format = RestoreStart.Types.Format.Source };
        start.Source = new() { ClusterId = 1 };
        await import.RequestStream.WriteAsync(new() { Start = start }, Stop);
        await foreach (var part in snapshot.ResponseStream.ReadAllAsync(Stop))
            await import.RequestStream.WriteAsync(new() { Snapshot = part.Blob }, Stop);
        await import.RequestStream.WriteAsync(new() { End = new() }, Stop);
        await import.RequestStream.CompleteAsync();
        await import;
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await _server.DisposeAsync();
        _log.Dispose();
    }

    [Fact]
    public async Task The_import_has_a_line_in_the_audit_log() =>
        Assert.Equal("ok", (string?)(await _log.AwaitAsync("Bootstrap/InitializeFrom", line => line["target"] is not null))["result"]);

    [Fact]
    public async Task It_starts_at_the_cluster_version_that_the_agent_needs() =>
        Assert.Equal(Protocol.ClusterVersion.Oldest, (await Client.StatusAsync(new())).ClusterVersion);

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_stalled_standby_is_promoted_by_force_only_once_and_only_after_its_source_has_fallen_silent()
    {
        var stalled = await ChangeAsync(new() { Report = new() { HasContact = true, Report = new() { IsStalled = true, Problem = "x" } } });
        var force = new StandbyChange { ForceAtRevision = stalled.Header.Revision };

        await AssertRefusedAsync("the source still responds");
        Assert.Equal(1, (await Scrape.ReadAsync(_server.ClientUrl))["raft_server_standby_stalled"]);

        await Until.TrueAsync(
            "the source is silent", async () => await Client.StatusAsync(new()) is var now && !now.State.HasSourceAt(now.NowUnixMs));
        Assert.True((await ChangeAsync(force)).State is { Phase: Phase.Promoted, WasForced: true });
        await AssertRefusedAsync("not a standby");
        var promotion = await _log.AwaitAsync("Standby/Change", line => (string?)line["result"] == "ok");
        Assert.Equal("ForceAtRevision", (string?)promotion["target"]!["action"]);
        Assert.Equal(0, (await Scrape.ReadAsync(_server.ClientUrl))["raft_server_standby_stalled"]);

        async Task AssertRefusedAsync(string cause)
        {
            var before = await Client.StatusAsync(new());
            var refusal = await Assert.ThrowsAsync<RpcException>(() => ChangeAsync(force));
            var after = await Client.StatusAsync(new());
            Assert.Equal(StatusCode.FailedPrecondition, refusal.StatusCode);
            Assert.Contains(cause, refusal.Status.Detail, StringComparison.Ordinal);
            Assert.Equal((before.State, before.Header.Revision), (after.State, after.Header.Revision));
        }
    }

    [Fact]
    public async Task The_status_for_all_callers_omits_the_key_of_the_comparison()
    {
        var progress = new ComparisonProgress { NextKey = ByteString.CopyFromUtf8("secret"), ComparedKeys = 3 };
        await ChangeAsync(new() { Report = new() { Report = new() { Comparison = progress } } });

        using var call = new MemberStatus.MemberStatusClient(_channel).Watch(new() { Once = true }, cancellationToken: Stop);
        var status = await call.ResponseStream.ReadAllAsync(Stop).SingleAsync(Stop);

        Assert.Equal(new() { ComparedKeys = 3 }, status.Standby.State.Report.Comparison);
        Assert.Equal(progress, (await Client.StatusAsync(new())).State.Report.Comparison);
    }

    [Fact]
    public async Task A_release_is_pending_from_the_end_of_a_freeze_until_the_agent_reports_it()
    {
        foreach (var phase in new[] { Phase.Requested, Phase.Freezing, Phase.Following })
        {
            Assert.Equal(0, await ReadPendingAsync());
            await ChangeAsync(new() { Phase = new() { Attempt = 1, Phase = phase, TimeoutMs = 1 } });
        }

        Assert.Equal(1, await ReadPendingAsync());
        await ChangeAsync(new() { Report = new() { Report = new(), ReleasedAttempt = 1 } });
        Assert.Equal(0, await ReadPendingAsync());

        async Task<double> ReadPendingAsync() => (await Scrape.ReadAsync(_server.ClientUrl)).Samples["raft_server_standby_release_pending"];
    }

    private Task<StandbyStatus> ChangeAsync(StandbyChange change) =>
        Client.ChangeAsync(new(change) { ClusterId = ClusterId }, cancellationToken: Stop).ResponseAsync;
}
