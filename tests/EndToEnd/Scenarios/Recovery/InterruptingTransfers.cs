// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Google.Protobuf;
using k8s;
using k8s.Models;
using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>Kills a participant while the store's proxy stalls a backup or a restore at a chosen point.</summary>
public sealed class InterruptingTransfers(SampleCluster shared) : RecoveryScenario(shared)
{
    private const int MiB = 1 << 20;

    public enum Victim
    {
        Job,
        Operator,
        Follower,
        Leader,
        Node,
        RestoredMember,
    }

    public static TheoryData<Victim> BackupVictims =>
        IsLong ? [Victim.Job, Victim.Operator, Victim.Follower, Victim.Leader, Victim.Node] : [Victim.Job];

    public static TheoryData<Victim> RestoreVictims => IsLong ? [Victim.Job, Victim.Operator, Victim.RestoredMember] : [Victim.Job];

    /// <summary>
    /// The data size in MiB. At full size, the data spans three upload parts, so early interruptions occur while the source is streaming.
    /// </summary>
    private static int DataMiB => IsLong ? 40 : 2;

    [Theory]
    [MemberData(nameof(BackupVictims))]
    [Trait("Scenario", "B3")]
    public Task An_interrupted_backup_completes_once(Victim victim) => WithDataAsync($"B3 kill during a backup: {victim}", async () =>
    {
        var bucket = await CreateSwiftStoreAsync();
        int[] points = IsLong ? [1, 25, 50, 75, 99] : [50];
        foreach (var (completed, percent) in points.Index())
        {
            if (victim == Victim.Node)
                await Sample.DistributeMembersAsync();
            var backup = Backup($"interrupted-{percent}");
            using var hold = bucket.Proxy.HoldUploads(DataMiB * MiB / 100 * percent);
            await backup.ApplyAsync($"{References}, source: {(victim == Victim.Leader ? "Leader" : "PreferFollower")}");
            await hold.Reached.WaitAsync(Timeout);
            var agent = await GetAgentAsync((string)(await backup.GetStatusAsync())["jobs"]!["active"]!["name"]!);

            await using (var outage = new NodeOutage(Kubernetes, victim == Victim.Node ? [agent.Spec.NodeName] : []))
            {
                await (victim == Victim.Node ? StopNodeAsync(outage) : KillAsync(victim, agent));
                Assert.Equal(completed, await bucket.CountManifestsAsync());
                hold.Dispose();

                var status = await backup.WaitForConditionAsync("Verified");
                Assert.InRange((int)status["attempts"]!, victim is Victim.Job or Victim.Node ? 2 : 1, 3);
            }

            await Sample.WaitUntilStableAsync(3);
            Assert.Equal(completed + 1, await bucket.CountManifestsAsync());
        }
    });

    [Theory]
    [MemberData(nameof(RestoreVictims))]
    [Trait("Scenario", "R1")]
    public Task An_interrupted_restore_forms_one_cluster(Victim victim) => WithDataAsync($"R1 kill during a restore: {victim}", async () =>
    {
        var bucket = await CreateSwiftStoreAsync();
        var backup = await BackUpAsync("complete");
        int[] points = IsLong ? [1, 50, 99] : [50];
        foreach (var percent in points)
        {
            var restored = Track("restored");
            using var hold = bucket.Proxy.HoldDownloads((long)backup["content"]!["storedBytes"]! * percent / 100);
            await StartRestoreAsync(restored, "name: complete");
            await hold.Reached.WaitAsync(Timeout);
            var status = await Resource(restored).WaitForConditionAsync("Restoring");

            await KillAsync(victim, await GetAgentAsync("restored-restore"));
            hold.Dispose();

            await AssertRestoredAsync(restored, backup);
            var header = (await (await restored.Membership.LeaderAsync()).Maintenance.StatusAsync(new())).Header;
            Assert.Equal((string?)status["clusterId"], $"{header.ClusterId:x}");
            await restored.DeleteAsync();
        }
    });

    private static async Task StopNodeAsync(NodeOutage outage)
    {
        await outage.EvacuateOperatorAsync();
        await outage.StopAsync();
    }

    /// <summary>Returns the name of the member being backed up, which is the first endpoint in the agent's task.</summary>
    private static string GetSource(V1Pod agent) =>
        (string)JsonNode.Parse(agent.Spec.Containers[0].Env[0].Value)!["members"]!["endpoints"]![0]!["name"]!;

    private Task KillAsync(Victim victim, V1Pod agent) => victim switch
    {
        Victim.Job => Kubernetes.Machine.KillAsync(Namespace, agent.Name()),
        Victim.Operator => Environment.Operator.KillAsync(),
        Victim.RestoredMember => Kubernetes.Machine.KillAsync(Namespace, "restored-0"),
        _ => KillSourceAsync(GetSource(agent)),
    };

    /// <summary>Kills the source member and replaces its pod, because the kubelet would double the restart delay after each kill.</summary>
    private async Task KillSourceAsync(string pod)
    {
        await Kubernetes.Machine.KillAsync(Namespace, pod);
        await Sample.KubectlAsync("delete", "pod", pod, "--wait=false");
    }

    private async Task<V1Pod> GetAgentAsync(string job) =>
        (await Kubernetes.Client.CoreV1.ListNamespacedPodAsync(Namespace, labelSelector: $"raft.io/agent={job}")).Items
            .MaxBy(pod => pod.Metadata.CreationTimestamp)!;

    /// <summary>Runs a scenario under load while the cluster contains incompressible data.</summary>
    private async Task WithDataAsync(string scenario, Func<Task> action)
    {
        var store = (await Sample.Membership.LeaderAsync()).KeyValue;
        for (var index = 0; index < DataMiB; index++)
        {
            var value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(MiB));
            await store.PutAsync(new() { Key = ByteString.CopyFromUtf8($"data/{index}"), Value = value });
        }

        (await UnderLoadAsync(scenario, _ => action())).FailedNoWrite();
        if (IsLong)
            await DiscardSampleAsync();
    }
}
