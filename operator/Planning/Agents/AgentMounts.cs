// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Certificates;

namespace Raft.Operator.Planning.Agents;

/// <summary>The volumes of an agent pod, and the parts of a task that refer to their paths.</summary>
internal static class AgentMounts
{
    /// <summary>The only writable directory outside a store.</summary>
    public const string Scratch = "/tmp";

    public static string Secret(string name) => $"/etc/raft/secrets/{name}";

    public static StoreSettings Store(RaftBackupStore store)
    {
        var spec = store.Spec;
        return new StoreSettings
        {
            S3 = spec.S3 is { } s3
                ? new S3Settings(s3.Bucket) { Region = s3.Region, Endpoint = s3.Endpoint, ForcePathStyle = s3.ForcePathStyle }
                : null,
            Gcs = spec.Gcs is { } gcs ? new GcsSettings(gcs.Bucket) { Endpoint = gcs.Endpoint } : null,
            Azure = spec.Azure is { } azure ? new AzureSettings(azure.AccountUrl, azure.Container) : null,
            Volume = spec.Volume is { } volume ? new VolumeSettings(Claim(volume.ClaimName)) : null,
            Prefix = spec.S3?.Prefix ?? spec.Gcs?.Prefix ?? spec.Azure?.Prefix ?? spec.Volume?.SubPath,
            CredentialsDirectory = Credentials(spec) is { } credentials ? Secret(credentials) : null,
            CaFile = spec.S3?.CaSecretRef is { } authority ? $"{Secret(authority.Name)}/{StoreSecretKeys.CaCertificate}" : null,
            Encryption = spec.Encryption is { } keys
                ? new EncryptionSettings(Key(keys.KeySecretRef), [.. (keys.PreviousKeySecretRefs ?? []).Select(Key)])
                : null,
        };
    }

    /// <summary>Describes the client ports of the given pods. The workload must mount <see cref="ClientSecrets"/>.</summary>
    public static MemberAccess Members(RaftCluster cluster, IEnumerable<string> pods) => new(
        [.. pods.Select(pod => Endpoint(cluster, pod, ClusterNames.Of(cluster).Host(pod)))],
        ClientSecrets(cluster).Select(Secret).SingleOrDefault());

    /// <summary>Describes the client Service, which scaling does not change. The workload must mount <see cref="ClientSecrets"/>.</summary>
    public static MemberAccess Service(RaftCluster cluster)
    {
        var names = ClusterNames.Of(cluster);
        return new MemberAccess(
            [Endpoint(cluster, names.ClientService, $"{names.ClientService}.{names.Namespace}.svc")],
            ClientSecrets(cluster).Select(Secret).SingleOrDefault());
    }

    public static IReadOnlyList<string> ClientSecrets(RaftCluster cluster) =>
        cluster.Spec.Tls.Enabled ? [CertificateNames.Of(cluster).Client] : [];

    public static bool UsesCloudIdentity(RaftBackupStoreSpec store) => store.Volume is null && Credentials(store) is null;

    public static IEnumerable<string> Claims(AgentWorkload workload) =>
        workload.StoreSpecs.Select(store => store.Volume?.ClaimName).OfType<string>().Distinct();

    /// <summary>Returns each volume once. A pod that lists the same PVC twice does not start.</summary>
    public static IEnumerable<(V1Volume Volume, string Path)> Volumes(AgentWorkload workload)
    {
        var size = workload.Capacity?.VolumeSize is { } text ? new ResourceQuantity(text) : null;
        // kubectl drain refuses pods with an emptyDir volume, and no other task writes files.
        if (workload.Work is VerifyTask or RollbackTask or ImportTask or RestorePreviewTask)
            yield return (new V1Volume { Name = "scratch", EmptyDir = new V1EmptyDirVolumeSource { SizeLimit = size } }, Scratch);

        foreach (var (index, name) in workload.Secrets.Union(workload.StoreSpecs.SelectMany(Secrets)).Index())
        {
            // With an optional mount, the agent starts and reports which file is missing. Otherwise, the pod would stay in
            // ContainerCreating.
            var isOptional = workload.HasOptionalSecrets || !workload.Secrets.Contains(name);
            var mode = Objects.PodTemplateBuilder.SecretMode(workload.Ids);
            var secret = new V1SecretVolumeSource { SecretName = name, DefaultMode = mode, Optional = isOptional };
            yield return (new V1Volume { Name = $"secret-{index}", Secret = secret }, Secret(name));
        }

        foreach (var (index, name) in Claims(workload).Index())
            yield return (new V1Volume { Name = $"store-{index}", PersistentVolumeClaim = new() { ClaimName = name } }, Claim(name));
    }

    private static AgentEndpoint Endpoint(RaftCluster cluster, string name, string host) =>
        new(name, $"{(cluster.Spec.Tls.Enabled ? "https" : "http")}://{host}:{ClusterNames.ClientPort}");

    private static IEnumerable<string> Secrets(RaftBackupStoreSpec spec) =>
        new[] { Credentials(spec), spec.S3?.CaSecretRef?.Name, spec.Encryption?.KeySecretRef.Name }.OfType<string>()
            .Concat((spec.Encryption?.PreviousKeySecretRefs ?? []).Select(key => key.Name));

    private static string? Credentials(RaftBackupStoreSpec spec) =>
        (spec.S3?.CredentialsSecretRef ?? spec.Gcs?.CredentialsSecretRef ?? spec.Azure?.CredentialsSecretRef)?.Name;

    private static string Key(SecretKeyReference key) => $"{Secret(key.Name)}/{key.Key}";

    private static string Claim(string name) => $"/stores/{name}";
}
