// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Text.Json.Nodes;
using Google.Protobuf;
using k8s;
using k8s.Models;
using Raft.EndToEnd.Tests.Backups;
using Raft.EndToEnd.Tests.Environment;
using Raft.ObjectStores;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>
/// Tests recovery after a majority of the members is lost. The survivor is the last leader, so it must have every acknowledged write.
/// </summary>
public sealed class LosingQuorum(SampleCluster shared) : RecoveryScenario(shared)
{
    private const string Survivor = "sample-1";
    private const string Approval = "raft.io/approve-recovery";
    private const int MaxDelaySeconds = 10;
    private static readonly string[] Majority = ["sample-0", "sample-2"];
    private static readonly TimeSpan DefaultProposalDelay = TimeSpan.FromMinutes(5);

    private CustomResource Cluster => Resource(Sample);

    private Guide QuorumGuide => new(Environment, "recover-quorum");

    [Fact]
    [Trait("Duration", "quick")]
    [Trait("Scenario", "Q3")]
    public Task The_quorum_guide_works_and_stale_approvals_are_ignored() => UnderLoadAsync("Q3, guide: recover quorum", async _ =>
    {
        var clusterId = await GetClusterIdAsync();
        await LoseVolumesAsync(Majority);
        var proposal = await ReadProposalAsync();
        Assert.StartsWith($"{clusterId}/{Survivor}/", proposal);

        await AssertStaleAsync($"{proposal}0", "Proposed");
        await AssertStaleAsync(proposal.Replace(Survivor, Majority[0]), "Proposed");
        await FollowGuideAsync();

        Assert.NotEqual(clusterId, await GetClusterIdAsync());
        await AssertStaleAsync(proposal, "Done");
    });

    /// <summary>After the crash, the survivor does not know that its last entries are committed, and it never catches up.</summary>
    [Fact]
    public async Task A_cluster_with_authentication_recovers_from_a_survivor_that_has_crashed()
    {
        await Sample.PatchAsync("""{"auth": {"enabled": true}}""");
        await Cluster.WaitAsync("authentication", status => (bool?)status["access"]?["authEnabled"] == true);
        await Sample.WaitUntilStableAsync(3);

        await UnderLoadAsync("lose a majority, and kill the survivor", async _ =>
        {
            await LoseVolumesAsync(Majority);
            await Kubernetes.Machine.KillAsync(Namespace, Survivor);
            await Until.NoProblemAsync("a proposal", Timeout, async _ => await ReadProposalAsync() is null ? "none" : null);
            await FollowGuideAsync();
        });

        Assert.Contains("root", await Sample.PluginAsync("ctl", "--", "user", "list"), StringComparison.Ordinal);
        await Cluster.WaitAsync("authentication", status => (bool?)status["access"]?["authEnabled"] == true);
        await DiscardSampleAsync();
    }

    [Fact]
    [Trait("Duration", "long")]
    [Trait("Scenario", "Q1")]
    public Task A_cluster_recovers_from_the_loss_of_two_nodes() => UnderLoadAsync("Q1 destroy two nodes and their volumes", async client =>
    {
        // Restore the default proposal delay, because other scenarios shorten it on the shared cluster.
        await Sample.PatchAsync("""{"recovery": {"proposeAfterSeconds": null}}""");
        var clusterId = await GetClusterIdAsync();
        var nodes = await GetNodesOfMajorityAsync();
        await using var outage = new NodeOutage(Kubernetes, nodes);
        await outage.EvacuateOperatorAsync();
        await MoveLeaderAsync(Survivor);
        var before = await GetIdentitiesAsync(Survivor);
        var sinceLoss = Stopwatch.StartNew();
        await outage.StopAsync();
        await Kubernetes.KubectlAsync(["delete", "node", .. nodes]);
        await DeleteClaimsAsync(Majority);

        var proposed = await Cluster.WaitAsync("a proposal", IsProposed, DefaultProposalDelay + Timeout);
        Environment.Table.AddMeasurement("Q1 from the loss to the proposal", sinceLoss.Elapsed);
        // Timestamps in the status are truncated to seconds.
        Assert.InRange(sinceLoss.Elapsed, DefaultProposalDelay - TimeSpan.FromSeconds(1), TimeSpan.MaxValue);
        var proposal = (string?)proposed["recovery"]!["proposal"];
        Assert.StartsWith($"{clusterId}/{Survivor}/", proposal);
        Assert.Equal(before, await GetIdentitiesAsync(Survivor));

        var sinceApproval = Stopwatch.StartNew();
        await Cluster.AnnotateAsync($"{Approval}={proposal}");
        await client.WaitForWritesAsync(1, Timeout);
        Environment.Table.AddMeasurement("Q1 from the approval to the first write", sinceApproval.Elapsed);
        await Sample.WaitUntilStableAsync(3);
        Environment.Table.AddMeasurement("Q1 from the approval to three voters", sinceApproval.Elapsed);
    });

    [Fact]
    [Trait("Duration", "long")]
    [Trait("Scenario", "Q2")]
    public Task A_partition_does_not_trigger_a_recovery_proposal() => UnderLoadAsync("Q2 partition two nodes for ten minutes", async _ =>
    {
        await Sample.PatchAsync("""{"recovery": {"proposeAfterSeconds": 10}}""");
        var nodes = await GetNodesOfMajorityAsync();
        var before = await GetIdentitiesAsync([Survivor, .. Majority]);
        await using (var outage = new NodeOutage(Kubernetes, nodes))
        {
            await outage.EvacuateOperatorAsync();
            await outage.IsolateAsync();
            var end = DateTime.UtcNow.AddMinutes(10);
            await Cluster.WaitForConditionAsync("QuorumLost");
            for (; DateTime.UtcNow < end; await Task.Delay(TimeSpan.FromSeconds(1)))
                Assert.False(IsProposed(await Cluster.GetStatusAsync()), "a recovery was proposed");
        }

        await Sample.WaitUntilStableAsync(3);
        Assert.Equal(before, await GetIdentitiesAsync([Survivor, .. Majority]));
    });

    [Fact]
    [Trait("Duration", "long")]
    [Trait("Scenario", "Q4")]
    public Task Members_that_return_with_their_old_disks_never_elect_a_leader() => UnderLoadAsync("Q4 return two old disks", async client =>
    {
        var clusterId = await GetClusterIdAsync();
        var claims = await Task.WhenAll(Majority.Select(pod =>
            Kubernetes.Client.CoreV1.ReadNamespacedPersistentVolumeClaimAsync($"data-{pod}", Namespace)));
        await Task.WhenAll(claims.Select(claim => PatchVolumeAsync(claim, "persistentVolumeReclaimPolicy: Retain")));
        await LoseVolumesAsync(Majority);
        await FollowGuideAsync();

        // With five members, the new cluster keeps its quorum while the former majority occupies two of the pods.
        await ScaleAsync(5);
        await SetPausedAsync(true);
        var returned = await StartWithOldVolumesAsync(claims);
        var writing = client.WaitForWritesAsync(2000, Timeout);
        for (; !writing.IsCompleted; await Task.Delay(100))
        {
            // Term 0 means that the member is not running.
            foreach (var status in await Task.WhenAll(returned.Select(member => member.GetStatusAsync())))
                Assert.Equal((clusterId, 0UL, 0UL), ($"{status.Identity.ClusterId:x}", status.Term, status.Leader));
        }

        await writing;
        await SetPausedAsync(false);
        await Sample.WaitUntilStableAsync(5);
        foreach (var claim in claims)
        {
            var kept = await Kubernetes.Client.CoreV1.ReadPersistentVolumeAsync(claim.Spec.VolumeName);
            Assert.Equal(("Released", "Retain"), (kept.Status.Phase, kept.Spec.PersistentVolumeReclaimPolicy));
        }

        await ScaleAsync(3);
    });

    /// <summary>This test can miss short-lived recovery states. The planner simulation covers a crash at every step.</summary>
    [Fact]
    [Trait("Duration", "long")]
    [Trait("Scenario", "Q5")]
    public Task A_recovery_survives_crashes() => UnderLoadAsync("Q5 kill the operator and the survivor", async _ =>
    {
        var formerIds = await GetFormerIdsAsync();
        var clusterId = await GetClusterIdAsync();
        await LoseVolumesAsync(Majority);
        var proposal = await ReadProposalAsync();
        await Environment.Operator.KillAsync();
        await Cluster.AnnotateAsync($"{Approval}={proposal}");

        string[] states = ["Approved", "Fencing", "Reforming", "Rebuilding", "Done"];
        foreach (var (index, state) in states[..^1].Index())
        {
            await Until.TrueAsync($"the recovery has reached {state}", Timeout, async () =>
                Array.IndexOf(states, (string?)(await Sample.ResourceAsync())["status"]!["recovery"]!["state"]) >= index);
            await Task.WhenAll(
                Environment.Operator.KillAsync(),
                state == "Reforming" ? Kubernetes.Machine.KillAsync(Namespace, Survivor) : Task.CompletedTask);
        }

        await Cluster.WaitAsync("a completed recovery", status => (string?)status["recovery"]?["state"] == "Done");
        Assert.Equal([clusterId], (await GetFormerIdsAsync()).Except(formerIds));

        async Task<IEnumerable<string>> GetFormerIdsAsync() =>
            (await Cluster.GetStatusAsync())["formerClusterIds"]?.AsArray().GetValues<string>() ?? [];
    });

    [Fact]
    [Trait("Duration", "long")]
    [Trait("Scenario", "Q6")]
    public Task The_survivor_with_the_higher_last_term_is_proposed() => UnderLoadAsync("Q6 lose three of five members", async client =>
    {
        const string Deposed = "sample-0";
        string[] lost = ["sample-2", "sample-3", "sample-4"];
        await ScaleAsync(5);
        await SetPausedAsync(true);
        await DeleteClaimsAsync(lost);
        var (deposed, survivor) = (await ConnectAsync(Deposed), await ConnectAsync(Survivor));

        // Until the isolated leader steps down, it appends entries that never commit.
        await MoveLeaderAsync(Deposed);
        await Kubernetes.Machine.BlockPeersAsync(Namespace, Deposed);
        var uncommitted = Task.WhenAll(Enumerable.Range(0, 2000).Select(_ => deposed.KeyValue.PutAsync(
            new() { Key = ByteString.CopyFromUtf8("uncommitted") }, deadline: DateTime.UtcNow.AddSeconds(5)).ResponseAsync));
        await Until.TrueAsync("the other members have elected a leader", Timeout, async () =>
            await deposed.GetStatusAsync() is { Leader: 0 } old && await survivor.GetStatusAsync() is { Leader: not 0 } current
            && current.Term > old.Term);
        await MoveLeaderAsync(Survivor);
        await client.WaitForWritesAsync(10, Timeout);
        await Sample.KubectlAsync(["delete", "pod", "--now", .. lost]);
        await Assert.ThrowsAsync<Grpc.Core.RpcException>(() => uncommitted);
        await Until.TrueAsync("the survivor has stepped down", Timeout, async () => await survivor.GetStatusAsync() is { Leader: 0 });
        await Kubernetes.Machine.UnblockPeersAsync(Namespace, Deposed);
        await SetPausedAsync(false);

        var proposal = await ReadProposalAsync();
        var (longer, newer) = (await deposed.GetStatusAsync(), await survivor.GetStatusAsync());
        Assert.True(longer.LastLogTerm < newer.LastLogTerm && longer.LastLogIndex > newer.LastLogIndex, $"{longer} and {newer}");
        Assert.EndsWith($"/{Survivor}/{newer.LastLogTerm}/{newer.LastLogIndex}", proposal);
        await FollowGuideAsync();
        await ScaleAsync(3);
    });

    [Fact]
    [Trait("Duration", "long")]
    [Trait("Scenario", "Q7")]
    public Task A_cluster_without_survivors_is_restored_in_place() => UnderLoadAsync("Q7 lose all members", async _ =>
    {
        var bucket = await CreateSwiftStoreAsync();
        await Schedule.ApplyAsync($"{References}, schedule: '@yearly', archiving: {{enabled: true, maxDelaySeconds: {MaxDelaySeconds}}}");
        await Schedule.WaitForConditionAsync("Verified");
        await WaitUntilArchivedAsync();

        // maxDelaySeconds bounds the data loss. Once it has elapsed, the store rejects all uploads until the archiver is lost too.
        string[] members = [Survivor, .. Majority];
        await SetPausedAsync(true);
        await DeleteClaimsAsync(members);
        var expected = Sample.Acknowledged.ToDictionary();
        await Task.Delay(TimeSpan.FromSeconds(MaxDelaySeconds));
        bucket.Proxy.Inject(StoreFault.ConnectionReset);
        await Sample.KubectlAsync(["delete", "pod", "--now", .. members]);
        await Sample.KubectlAsync("delete", "pod", "--now", "--selector", "raft.io/agent=sample-archiver");
        bucket.Proxy.Heal();
        await SetPausedAsync(false);

        Assert.StartsWith("restore/", await ReadProposalAsync());
        Sample.Expect(expected);
        await FollowGuideAsync();

        var clusterId = await GetClusterIdAsync();
        await Schedule.WaitAsync("the new cluster ID", status => (string?)status["clusterId"] == clusterId);
        await WaitUntilArchivedAsync();
    });

    private static bool IsProposed(JsonNode status) => (string?)status["recovery"]?["state"] == "Proposed";

    private async Task<List<string>> GetIdentitiesAsync(params string[] pods)
    {
        var status = await Cluster.GetStatusAsync();
        var members = status["members"]!.AsArray().ToDictionary(member => (string)member!["name"]!, member => member!);
        return [.. pods.Select(pod => $"{status["clusterId"]} {members[pod]["id"]} {members[pod]["volumeUid"]}")];
    }

    private Task<string> FollowGuideAsync() => QuorumGuide.RunAsync("Recover");

    private async Task<string> GetClusterIdAsync() => (string)(await Cluster.GetStatusAsync())["clusterId"]!;

    private async Task<string> ReadProposalAsync()
    {
        await Cluster.WaitAsync("the loss of quorum", status => status["quorumMissingSince"] is not null);
        var refusal = await Assert.ThrowsAsync<CommandFailedException>(() => Sample.PluginAsync("recover"));
        Assert.Matches("(?s)will be lost.*not confirmed", refusal.Message);
        return (string)(await Cluster.GetStatusAsync())["recovery"]!["proposal"]!;
    }

    private async Task AssertStaleAsync(string approval, string state)
    {
        var clusterId = await GetClusterIdAsync();
        await Cluster.AnnotateAsync($"{Approval}={approval}");
        var after = await Cluster.WaitAsync("no approval", status => status.Root["metadata"]!["annotations"]?[Approval] is null);
        await Cluster.WaitForEventAsync("ApprovalStale");
        Assert.Equal((clusterId, state), ((string)after["clusterId"]!, (string)after["recovery"]!["state"]!));
    }

    private async Task<string[]> GetNodesOfMajorityAsync()
    {
        await Sample.DistributeMembersAsync();
        return await Task.WhenAll(Majority.Select(Sample.Membership.NodeOfAsync));
    }

    private async Task MoveLeaderAsync(string target)
    {
        var leader = await Sample.Membership.LeaderAsync();
        var members = (await leader.Members.MemberListAsync(new())).Members;
        await leader.Maintenance.MoveLeaderAsync(new() { TargetID = members.Single(member => member.Name == target).ID });
    }

    /// <summary>
    /// Deletes the members' volumes. The operator is paused in the meantime, so that it cannot replace one member before the next one is
    /// lost.
    /// </summary>
    private async Task LoseVolumesAsync(string[] pods)
    {
        await SetPausedAsync(true);
        await DeleteClaimsAsync(pods);
        await MoveLeaderAsync(Survivor);
        await Sample.KubectlAsync(["delete", "pod", "--now", .. pods]);
        await SetPausedAsync(false);
    }

    /// <summary>Marks the PVCs for deletion. Kubernetes deletes each PVC when its pod has been deleted.</summary>
    private Task<string> DeleteClaimsAsync(string[] pods) =>
        Sample.KubectlAsync(["delete", "pvc", "--wait=false", .. pods.Select(pod => $"data-{pod}")]);

    private async Task ScaleAsync(int replicas)
    {
        await Sample.ScaleAsync(replicas);
        await Sample.WaitUntilStableAsync(replicas);
    }

    private async Task<MemberConnection> ConnectAsync(string pod) =>
        Sample.Membership.GetConnection(await Kubernetes.Client.CoreV1.ReadNamespacedPodAsync(pod, Namespace));

    private async Task SetPausedAsync(bool paused)
    {
        await Sample.PatchAsync(paused ? """{"paused": true}""" : """{"paused": false}""");
        await Cluster.GetStatusAsync();
    }

    private Task<string> PatchVolumeAsync(V1PersistentVolumeClaim claim, string field) =>
        Kubernetes.KubectlAsync("patch", "pv", claim.Spec.VolumeName, "--patch", $"spec: {{{field}}}");

    /// <summary>Restarts five pods, and binds the given deleted PVCs to their retained volumes. The operator must be paused.</summary>
    private async Task<MemberConnection[]> StartWithOldVolumesAsync(V1PersistentVolumeClaim[] claims)
    {
        await Sample.KubectlAsync("scale", "statefulset", "sample", "--replicas=0");
        await Sample.KubectlAsync(["delete", "pvc", .. claims.Select(claim => claim.Name())]);
        foreach (var claim in claims)
        {
            await PatchVolumeAsync(claim, "claimRef: null");
            await Kubernetes.Client.CoreV1.CreateNamespacedPersistentVolumeClaimAsync(
                new() { Metadata = new() { Name = claim.Name(), Labels = claim.Labels() }, Spec = claim.Spec }, Namespace);
        }

        await Sample.KubectlAsync("scale", "statefulset", "sample", "--replicas=5");
        MemberConnection[] members = [];
        await Until.NoProblemAsync("the former members", Timeout, async _ =>
        {
            members = await Task.WhenAll(Majority.Select(ConnectAsync));
            await Task.WhenAll(members.Select(member => member.GetStatusAsync()));
            return null;
        });

        // From now on, only the operator can prevent the deletion of the volumes.
        await Task.WhenAll(claims.Select(claim => PatchVolumeAsync(claim, "persistentVolumeReclaimPolicy: Delete")));
        return members;
    }
}
