// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.Json.Nodes;
using Grpc.Core;
using k8s;
using k8s.Autorest;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Effects.Status;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Effects.Execution;

/// <summary>
/// Executes one step. Steps are idempotent. The live state is read again before any data is deleted, and every deletion uses the object's
/// UID as a precondition.
/// </summary>
internal sealed class StepExecutor(
    IKubernetesClient kubernetes,
    ObjectWriter writer,
    PodTrial trial,
    ObjectDeleter deleter,
    VolumeWriter volumes,
    IdentityRecorder recorder,
    CertificateIssuer certificates,
    MembershipExecutor membership,
    RecoveryExecutor recovery,
    UpgradeExecutor upgrades,
    StandbyExecutor standby,
    InPlaceExecutor inPlace,
    BootstrapExecutor bootstrap) : IStepExecutor
{
    public async Task<string?> ExecuteAsync(RaftCluster cluster, Step step, CancellationToken cancellationToken)
    {
        try
        {
            await DispatchAsync(cluster, step, cancellationToken).ConfigureAwait(false);
            return null;
        }
        catch (StepRejectedException rejection)
        {
            return rejection.Message;
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            // The member may have executed the request anyway. The next observation shows whether it did.
            return CallFailure.Describe(error);
        }
        catch (HttpOperationException error)
        {
            return $"the API server returned {(int)error.Response.StatusCode}: {MessageOf(error)}";
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            // Any failure must count as an attempt, or the step would block all later ones.
            return $"{error.GetType().Name}: {error.Message}";
        }
    }

    private Task DispatchAsync(RaftCluster cluster, Step step, CancellationToken cancellationToken)
    {
        var @namespace = cluster.Metadata.NamespaceProperty;
        return step switch
        {
            Step.CreateObject create => writer.CreateAsync(create.Target, cancellationToken),
            Step.UpdateObject update => UpdateAsync(cluster, update, cancellationToken),
            Step.AdoptObject adopt => writer.AdoptAsync(cluster, adopt.Target, cancellationToken),
            Step.RetainAuthority retain => writer.RetainAsync(@namespace, retain.Secret, retain.Owners, cancellationToken),
            Step.DeleteDisruptionBudget budget => deleter.DeleteBudgetAsync(cluster, budget, cancellationToken),
            Step.RecreateStatefulSet recreate => deleter.OrphanStatefulSetAsync(cluster, recreate.Name, recreate.Uid, cancellationToken),
            Step.ScaleStatefulSet scale => ScaleAsync(cluster, scale, cancellationToken),
            Step.Hibernate park => writer.MergeAsync<V1StatefulSet>(park.Name, @namespace, park.Uid, Replicas(0), cancellationToken),
            Step.RecordClusterIdentity identity => recorder.RecordIdentityAsync(cluster, identity, cancellationToken),
            Step.RecordBootstrapped bootstrapped => recorder.RecordBootstrappedAsync(cluster, bootstrapped, cancellationToken),
            Step.InitializeMember initialize => InitializeAsync(cluster, initialize, cancellationToken),
            Step.AddLearner add => AddLearnerAsync(cluster, add, cancellationToken),
            Step.PromoteLearner promote => membership.PromoteAsync(cluster, promote, cancellationToken),
            Step.DrainMember drain => membership.DrainAsync(cluster, drain.Pod, closesConnections: false, cancellationToken),
            Step.RemoveMember remove => membership.RemoveAsync(cluster, remove, cancellationToken),
            Step.MoveLeader move => membership.MoveLeaderAsync(cluster, move, cancellationToken),
            Step.DisarmNoSpaceAlarm => membership.DisarmNoSpaceAlarmAsync(cluster, cancellationToken),
            Step.DeletePod pod => deleter.DeletePodAsync(cluster, pod.Name, pod.Uid, pod.Force, cancellationToken),
            Step.ProtectPod pod => writer.MergeAsync<V1Pod>(pod.Name, @namespace, pod.Uid, DoNotDisrupt(), cancellationToken),
            Step.ResizeVolume resize => writer.MergeAsync<V1PersistentVolumeClaim>(
                resize.Name, @namespace, resize.Uid, StorageRequest(resize.Size), cancellationToken),
            Step.DisarmCorruptAlarm => membership.DisarmCorruptAlarmAsync(cluster, cancellationToken),
            Step.RetainVolume retain => volumes.RetainAsync(cluster, retain.Claim, retain.ClaimUid, cancellationToken),
            Step.DeleteVolumeClaim claim => DeleteClaimAsync(cluster, claim, cancellationToken),
            Step.AdoptVolumeClaim adopt => writer.UpdateAsync(AdoptedClaim(cluster, adopt), adopt.Uid, cancellationToken),
            Step.UpdateClaimMetadata update => writer.MergeAsync<V1PersistentVolumeClaim>(
                update.Name, @namespace, update.Uid,
                new JsonObject { ["metadata"] = JsonSerializer.SerializeToNode(update.Change, JsonSerializerOptions.Web) },
                cancellationToken),
            Step.StartVolumeTrial start =>
                kubernetes.ApiClient.CoreV1.CreateNamespacedPodAsync(start.Pod, @namespace, cancellationToken: cancellationToken),
            Step.EndVolumeTrial end => kubernetes.ApiClient.CoreV1.DeleteNamespacedPodAsync(
                VolumeTrialBuilder.NameOf(cluster), @namespace, new() { Preconditions = new() { Uid = end.Uid } },
                cancellationToken: cancellationToken),
            Step.ClearMoveApproval => AnnotationPatch.SetAsync(kubernetes, cluster, Labels.ApproveMove, null, cancellationToken),
            Step.RecordHistory history => AnnotationPatch.SetAsync(kubernetes, cluster, Labels.History, history.Value, cancellationToken),
            Step.IssueCertificates issue => certificates.ExecuteAsync(cluster, issue.Task, cancellationToken),
            RecoveryStep recover => recovery.ExecuteAsync(cluster, recover, cancellationToken),
            UpgradeStep upgrade => upgrades.ExecuteAsync(cluster, upgrade, cancellationToken),
            BootstrapStep load => bootstrap.ExecuteAsync(cluster, load, cancellationToken),
            StandbyStep follow => standby.ExecuteAsync(cluster, follow, cancellationToken),
            InPlaceStep restore => inPlace.ExecuteAsync(cluster, restore, cancellationToken),
            Step.Wait or Step.Nothing => Task.CompletedTask,
            _ => throw new ArgumentException($"unknown step {step.GetType().Name}", nameof(step)),
        };
    }

    private async Task UpdateAsync(RaftCluster cluster, Step.UpdateObject update, CancellationToken cancellationToken)
    {
        if (update.Target is V1StatefulSet set)
            await trial.CheckUpdateAsync(cluster, set, cancellationToken).ConfigureAwait(false);
        await writer.UpdateAsync(update.Target, update.Uid, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Scales the StatefulSet. Rejects a scale-in that would delete the pod of a current member.</summary>
    private async Task ScaleAsync(RaftCluster cluster, Step.ScaleStatefulSet scale, CancellationToken cancellationToken)
    {
        var names = ClusterNames.Of(cluster);
        if (cluster.Status?.Bootstrapped == true)
        {
            var live = await kubernetes.ApiClient.AppsV1.ReadNamespacedStatefulSetAsync(
                scale.Name, names.Namespace, cancellationToken: cancellationToken).ConfigureAwait(false);
            if (live.Spec.Replicas > scale.Replicas)
            {
                var members = await membership.ReadMemberListAsync(cluster, cancellationToken).ConfigureAwait(false);
                if (members.FirstOrDefault(member => member.PeerUrls.Any(url => names.PeerUrlOrdinal(url) >= scale.Replicas)) is { } member)
                    throw new StepRejectedException($"the member list still contains member {member.Id}, so its pod must remain");
            }
        }

        await writer.MergeAsync<V1StatefulSet>(scale.Name, names.Namespace, scale.Uid, Replicas(scale.Replicas), cancellationToken)
            .ConfigureAwait(false);
    }

    private async Task AddLearnerAsync(RaftCluster cluster, Step.AddLearner step, CancellationToken cancellationToken)
    {
        await volumes.AnnotateAsync(
            cluster, step.Claim, step.ClaimUid, new JsonObject { [Labels.Joining] = "true" }, cancellationToken).ConfigureAwait(false);
        await membership.AddLearnerAsync(cluster, step, cancellationToken).ConfigureAwait(false);
    }

    private async Task InitializeAsync(RaftCluster cluster, Step.InitializeMember step, CancellationToken cancellationToken)
    {
        var live = await recorder.ReadAsync(cluster, cancellationToken).ConfigureAwait(false);
        if (live.Status?.ClusterId != step.ClusterId.ToString())
            throw new StepRejectedException("the status contains a different cluster ID");
        if (step.FormNewCluster && (live.Status.Bootstrapped == true || live.Status.FirstMemberId != step.MemberId.ToString()))
            throw new StepRejectedException("the cluster already exists, so no member may bootstrap it again");
        if (step.FormNewCluster && live.Spec.Bootstrap is { Etcd: null })
            throw new StepRejectedException("spec.bootstrap requests a restore, so the cluster must not start empty");
        var pod = await kubernetes.ApiClient.CoreV1.ReadNamespacedPodAsync(
            step.Pod, cluster.Metadata.NamespaceProperty, cancellationToken: cancellationToken).ConfigureAwait(false);
        if (pod.Metadata.Uid != step.PodUid)
            throw new StepRejectedException($"pod {step.Pod} has been replaced");
        if (pod.Status?.PodIP is not { } address)
            throw new StepRejectedException($"pod {step.Pod} has no IP address");

        // Annotate the PVC before initializing the member, because a PVC without these annotations is treated as uninitialized.
        await volumes.AssignAsync(cluster, step.Claim, step.ClaimUid, step.ClusterId, step.MemberId, cancellationToken)
            .ConfigureAwait(false);
        await membership.InitializeAsync(live, step, address, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Deletes a PVC after verifying that it does not hold a current member's data.</summary>
    private async Task DeleteClaimAsync(RaftCluster cluster, Step.DeleteVolumeClaim step, CancellationToken cancellationToken)
    {
        var claim = await kubernetes.ApiClient.CoreV1.ReadNamespacedPersistentVolumeClaimAsync(
            step.Name, cluster.Metadata.NamespaceProperty, cancellationToken: cancellationToken).ConfigureAwait(false);
        if (claim.Metadata.Uid != step.Uid)
            return;
        if (MemberId.Parse(claim.GetAnnotation(Labels.MemberId)) is { } id)
        {
            var members = await membership.ReadMemberListAsync(cluster, cancellationToken).ConfigureAwait(false);
            if (members.Any(member => member.Id == id))
                throw new StepRejectedException($"{step.Name} contains the data of member {id}");
        }

        await deleter.DeleteClaimAsync(cluster, step.Name, step.Uid, cancellationToken).ConfigureAwait(false);
    }

    private static JsonObject Replicas(int count) => new() { ["spec"] = new JsonObject { ["replicas"] = count } };

    private static JsonObject DoNotDisrupt() =>
        new() { ["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [Labels.DoNotDisrupt] = "true" } } };

    private static JsonObject StorageRequest(ResourceQuantity size) => new()
    {
        ["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [Labels.StorageBytes] = $"{ClaimSettings.BytesOf(size)}" } },
        ["spec"] = new JsonObject
        {
            ["resources"] = new JsonObject { ["requests"] = new JsonObject { ["storage"] = size.ToString() } },
        },
    };

    private static V1PersistentVolumeClaim AdoptedClaim(RaftCluster cluster, Step.AdoptVolumeClaim adopt) => new()
    {
        ApiVersion = "v1",
        Kind = "PersistentVolumeClaim",
        Metadata = new V1ObjectMeta
        {
            Name = adopt.Name,
            NamespaceProperty = cluster.Metadata.NamespaceProperty,
            Labels = Labels.All(cluster),
            OwnerReferences = adopt.Owned ? [ObjectBuilder.Owner(cluster, controller: false)] : null,
        },
    };

    private static string MessageOf(HttpOperationException error)
    {
        try
        {
            return KubernetesJson.Deserialize<V1Status>(error.Response.Content).Message;
        }
        catch (Exception parsing) when (parsing is JsonException or ArgumentNullException)
        {
            return error.Message;
        }
    }
}
