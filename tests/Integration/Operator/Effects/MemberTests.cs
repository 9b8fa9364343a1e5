// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Grpc.Net.Client;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Effects.Execution;
using Raft.Operator.Effects.Members;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Recovery;
using Raft.Protocol.Etcd;
using MemberId = Raft.Consensus.MemberId;

namespace Raft.Operator.Effects.Tests;

/// <summary>
/// Tests the operator's requests against a real server. The connections use the pod's IP address and verify its host name.
/// </summary>
public sealed class MemberTests
{
    private static readonly ClusterId Id = new(0xc1);
    private static readonly MemberId First = new(0x1);

    [Theory]
    [InlineData(true, "127.0.0.77")]
    [InlineData(false, "127.0.0.78")]
    public async Task Initializes_a_member_and_changes_the_membership(bool tls, string address)
    {
        var cancellation = TestContext.Current.CancellationToken;
        var cluster = NewCluster(tls);
        var secrets = tls ? new IssuedSecrets(cluster, IssuedSecrets.NewAuthority("clients"), IssuedSecrets.NewAuthority("peers")) : null;
        await using var process = new MemberProcess(cluster, "store-0", address, secrets);
        var kubernetes = secrets is null ? KnownObjects.Create(Pod(address)) : KnownObjects.Create(Pod(address), secrets.Client, secrets.Peer);
        using var clients = new MemberClients(new SecretStore(kubernetes, []));
        using var watches = new LeaderWatches(TimeProvider.System);
        var observer = new MemberObserver(clients, watches);
        var objects = new LiveObjects(kubernetes, new KubernetesFeatureReader(kubernetes));
        var membership = new MembershipExecutor(clients, observer, objects);
        var pod = PodView.From(Pod(address), ClusterNames.Of(cluster))!;

        await Until(async () => await Probe() is MemberProbe.Uninitialized);
        Assert.IsType<MemberList.Unknown>((await observer.ObserveAsync(cluster, [pod], cancellation)).Members);

        var step = new Step.InitializeMember("test", "store-0", "pod", "data-store-0", "claim", Id, First, FormNewCluster: true);
        await Twice(() => membership.InitializeAsync(cluster, step, address, cancellation));
        await Until(async () => await Probe() is MemberProbe.Initialized { Status.Leader: { } leader } && leader == First);
        await Until(async () => (await membership.ReadMemberListAsync(cluster, cancellation)) is [{ Name: "store-0", IsLearner: false }]);

        var credentials = await clients.ReadCredentialsAsync(cluster, cancellation);
        await clients.GetOrCreate(cluster, "store-0", address, credentials).Maintenance.AlarmAsync(
            new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = First.Value },
            cancellationToken: cancellation);
        await Until(async () => await Probe() is MemberProbe.Initialized { Status: { HasNoSpaceAlarm: true, QuotaBytes: > 0 } });
        await Twice(() => membership.DisarmNoSpaceAlarmAsync(cluster, cancellation));
        await Until(async () => await Probe() is MemberProbe.Initialized { Status.HasNoSpaceAlarm: false });

        // A probe must reflect every change that completed before it, even if another probe ran a moment ago.
        for (var round = 0; round < 10; round++)
        {
            var isActive = round % 2 == 0;
            var action = isActive ? AlarmRequest.Types.AlarmAction.Activate : AlarmRequest.Types.AlarmAction.Deactivate;
            await clients.GetOrCreate(cluster, "store-0", address, credentials).Maintenance.AlarmAsync(
                new AlarmRequest { Action = action, Alarm = AlarmType.Nospace, MemberID = First.Value }, cancellationToken: cancellation);
            if (await Probe() is MemberProbe.Initialized { Status: { } report })
                Assert.Equal(isActive, report.HasNoSpaceAlarm);
        }

        var removed = new MemberId(0x99);
        await clients.GetOrCreate(cluster, "store-0", address, credentials).Maintenance.AlarmAsync(
            new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Corrupt, MemberID = removed.Value },
            cancellationToken: cancellation);
        await Until(async () => await Probe() is MemberProbe.Initialized { Status: { } status } && status.CorruptMembers.SequenceEqual([removed]));
        await Twice(() => membership.DisarmCorruptAlarmAsync(cluster, cancellation));
        await Until(async () => await Probe() is MemberProbe.Initialized { Status: { } status } && !status.CorruptMembers.Any());

        var add = new Step.AddLearner("test", "store-1", "https://127.0.0.82:2380", "data-store-1", "claim");
        await Twice(() => membership.AddLearnerAsync(cluster, add, cancellation));
        var learner = Assert.Single(await membership.ReadMemberListAsync(cluster, cancellation), member => member.IsLearner);
        Assert.Equal((false, add.PeerUrl), (learner.Started, learner.PeerUrls[0]));

        Assert.NotNull(watches.FindConnection(Extensions.Caching.ObjectKey.Of(cluster)));

        var remove = new Step.RemoveMember("test", "store-1", learner.Id);
        await Twice(() => membership.RemoveAsync(cluster, remove, cancellation));
        Assert.Single(await membership.ReadMemberListAsync(cluster, cancellation));

        async Task<MemberProbe> Probe() => (await observer.ObserveAsync(cluster, [pod], cancellation)).Probes["store-0"];

        // The operator repeats a request whose response was lost, so every request must be idempotent.
        async Task Twice(Func<Task> request)
        {
            for (var attempt = 0; attempt < 2; attempt++)
                await Until(async () =>
                {
                    await request();
                    return true;
                });
        }

        async Task Until(Func<Task<bool>> condition)
        {
            var deadline = DateTime.UtcNow + TimeSpan.FromMinutes(3);
            while (!await Try(condition))
            {
                Assert.True(DateTime.UtcNow < deadline, $"{await Probe()}\n{process.Output}");
                await Task.Delay(50, cancellation);
            }
        }

        static async Task<bool> Try(Func<Task<bool>> condition)
        {
            try
            {
                return await condition();
            }
            catch (Exception notYet) when (notYet is StepRejectedException or RpcException)
            {
                return false;
            }
        }
    }

    /// <summary>
    /// Members can lag behind a CA rotation: the operator reads Secrets from the API server, whereas the kubelet takes up to two minutes to
    /// update the mounted copies.
    /// </summary>
    [Theory]
    [InlineData("the new authority is trusted", "127.0.0.79")]
    [InlineData("the new authority signs", "127.0.0.80")]
    [InlineData("the old authority is no longer trusted", "127.0.0.81")]
    public async Task Reaches_a_member_whose_peer_certificates_are_one_rotation_stage_behind(string stage, string address)
    {
        var cluster = NewCluster(tls: true);
        var clients = IssuedSecrets.NewAuthority("clients");
        var (before, after) = (IssuedSecrets.NewAuthority("peers"), IssuedSecrets.NewAuthority("next peers"));
        var (mounted, current) = stage switch
        {
            "the new authority is trusted" => (Secrets(before, before), Secrets(before, before, after)),
            "the new authority signs" => (Secrets(before, before, after), Secrets(after, before, after)),
            _ => (Secrets(after, before, after), Secrets(after, after)),
        };
        await using var process = new MemberProcess(cluster, "store-0", address, mounted);
        using var memberClients = new MemberClients(
            new SecretStore(KnownObjects.Create(current.Client, current.Peer), []));
        var credentials = await memberClients.ReadCredentialsAsync(cluster, TestContext.Current.CancellationToken);

        var deadline = DateTime.UtcNow + TimeSpan.FromMinutes(3);
        while (true)
        {
            try
            {
                using var client = MemberClients.CreateForPeerPort(cluster, "store-0", address, credentials);
                await client.Bootstrap.IdentityAsync(new(), cancellationToken: TestContext.Current.CancellationToken);
                break;
            }
            catch (RpcException) when (DateTime.UtcNow < deadline)
            {
                await Task.Delay(50, TestContext.Current.CancellationToken);
            }
        }

        IssuedSecrets Secrets(CertificateFactory.Pair signing, params CertificateFactory.Pair[] trusted) =>
            new(cluster, clients, signing, trusted);
    }

    [Fact]
    public async Task Forces_a_new_cluster_only_from_the_approved_position_and_detects_a_missing_role()
    {
        const string Address = "127.0.0.83";
        var cluster = NewCluster(tls: false);
        cluster.Spec.ServerOptions = new() { HeartbeatIntervalMilliseconds = 20, ElectionTimeoutMilliseconds = 100 };
        await using var process = new MemberProcess(cluster, "store-0", Address, mounted: null);
        var kubernetes = KnownObjects.Create(Pod(Address));
        using var clients = new MemberClients(new SecretStore(kubernetes, []));
        using var watches = new LeaderWatches(TimeProvider.System);
        using var channel = GrpcChannel.ForAddress(
            $"http://{Address}:2379", new() { HttpHandler = new SocketsHttpHandler { UseProxy = false }, DisposeHttpClient = true });
        var observer = new MemberObserver(clients, watches);
        var objects = new LiveObjects(kubernetes, new KubernetesFeatureReader(kubernetes));
        var membership = new MembershipExecutor(clients, observer, objects);
        var observation = new ClusterObservation { Pods = [PodView.From(Pod(Address), ClusterNames.Of(cluster))!] };

        await ObserveUntil(probe => probe is MemberProbe.Uninitialized);
        await membership.InitializeAsync(cluster, new("test", "store-0", "", "", "", Id, First, FormNewCluster: true), Address, default);
        await ObserveUntil(_ => observation.Members is MemberList.Known { Members: [{ Started: true }] });
        // Add a second voter that never starts, so that the cluster loses quorum.
        using var addition = new Cluster.ClusterClient(channel).MemberAddAsync(new() { PeerURLs = { "http://127.0.0.84:2380" } });
        await ObserveUntil(probe => probe is MemberProbe.Initialized { Status.Leader: null });
        var survivor = QuorumAssessment.Describe(new() { Ordinal = 0, Name = "store-0", Probe = observation.Probes["store-0"] })!;

        await Until.TrueAsync("the member forms a new cluster", async () =>
        {
            await Assert.ThrowsAsync<RpcException>(() => Force(survivor with { LastLogIndex = survivor.LastLogIndex - 1 }, 0xbad));
            return await Record.ExceptionAsync(() => Force(survivor, 0xc2)) is null;
        });
        await Force(survivor, 0xc2);
        await ObserveUntil(probe => probe is MemberProbe.Initialized { ClusterId.Value: 0xc2, Status.Leader.Value: 2 });

        Assert.False(await observer.IsAccessDeniedAsync(cluster, observation, default));
        var auth = new Auth.AuthClient(channel);
        await auth.UserAddAsync(new() { Name = "root", Password = "secret" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
        await ObserveUntil(probe => probe is MemberProbe.Initialized);
        await Until.TrueAsync("access is denied", () => observer.IsAccessDeniedAsync(cluster, observation, default));

        Task Force(RecoverySurvivor approved, ulong id) =>
            membership.ForceNewClusterAsync(cluster, approved, Address, new ClusterId(id), new MemberId(2), default);

        Task ObserveUntil(Func<MemberProbe, bool> condition) => Until.TrueAsync("the member reaches the expected state", async () =>
        {
            var (members, probes) = await observer.ObserveAsync(cluster, observation.Pods, default);
            observation = observation with { Members = members, Probes = probes };
            return condition(probes["store-0"]);
        });
    }

    private static RaftCluster NewCluster(bool tls) => new()
    {
        Metadata = new V1ObjectMeta { Name = "store", NamespaceProperty = "space", Uid = "uid" },
        Spec = new RaftClusterSpec { Replicas = 1, Version = "1", Tls = new TlsSpec { Enabled = tls } },
        Status = new RaftClusterStatus { ClusterId = Id.ToString(), FirstMemberId = First.ToString() },
    };

    private static V1Pod Pod(string address) => new()
    {
        Metadata = new V1ObjectMeta { Name = "store-0", Uid = "pod", Labels = Labels.All(NewCluster(tls: false)) },
        Spec = new V1PodSpec { Containers = [] },
        Status = new V1PodStatus { PodIP = address },
    };
}
