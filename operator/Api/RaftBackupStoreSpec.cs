// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

[Description("Location of the store and the credentials for it. Set exactly one of s3, gcs, azure and volume.")]
[ValidationRule(
    "(has(self.s3) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.azure) ? 1 : 0) + (has(self.volume) ? 1 : 0) == 1",
    message: "set exactly one of s3, gcs, azure and volume")]
public sealed class RaftBackupStoreSpec
{
    /// <summary>Matches a relative path in which no segment starts with a dot.</summary>
    internal const string PathPattern = "^([^./][^/]*/)*([^./][^/]*)?$";

    internal const string UrlPattern = "^https?://.+$";

    [Description("Bucket in Amazon S3 or an S3-compatible store.")]
    public S3StoreSpec? S3 { get; set; }

    [Description("Bucket in Google Cloud Storage.")]
    public GcsStoreSpec? Gcs { get; set; }

    [Description("Container in Azure Blob Storage.")]
    public AzureStoreSpec? Azure { get; set; }

    [Description("Existing PersistentVolumeClaim.")]
    public VolumeStoreSpec? Volume { get; set; }

    [Description("Service account of the pods that access the store. It provides their cloud identity.")]
    [Pattern(LocalReference.NamePattern)]
    public string? ServiceAccountName { get; set; }

    [Description("Client-side encryption with AES-256-GCM. Keep a copy of the keys outside Kubernetes.")]
    public StoreEncryptionSpec? Encryption { get; set; }

    [Description("Settings for the pods that access the store.")]
    public AgentPodSpec? Pod { get; set; }
}

public sealed class S3StoreSpec
{
    [Description("Name of an existing bucket.")]
    [Required]
    [Length(minLength: 1)]
    public string Bucket { get; set; } = string.Empty;

    [Description("Path that is prepended to all object names.")]
    [Pattern(RaftBackupStoreSpec.PathPattern)]
    public string? Prefix { get; set; }

    [Description("Region of the bucket. If unset, requests are signed for us-east-1.")]
    public string? Region { get; set; }

    [Description("URL of an S3-compatible store. Leave it unset for Amazon S3.")]
    [Pattern(RaftBackupStoreSpec.UrlPattern)]
    public string? Endpoint { get; set; }

    [Description("Whether the bucket is part of the path instead of the host name. Defaults to true if endpoint is set.")]
    public bool? ForcePathStyle { get; set; }

    [Description("Secret with the certificate authority of the endpoint in ca.crt.")]
    public LocalReference? CaSecretRef { get; set; }

    [Description("Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. If unset, pods use their cloud identity.")]
    public LocalReference? CredentialsSecretRef { get; set; }
}

public sealed class GcsStoreSpec
{
    [Description("Name of an existing bucket.")]
    [Required]
    [Length(minLength: 1)]
    public string Bucket { get; set; } = string.Empty;

    [Description("Path that is prepended to all object names.")]
    [Pattern(RaftBackupStoreSpec.PathPattern)]
    public string? Prefix { get; set; }

    [Description("URL of a private or regional endpoint.")]
    [Pattern(RaftBackupStoreSpec.UrlPattern)]
    public string? Endpoint { get; set; }

    [Description("Secret with a service account key in credentials.json. If unset, pods use their cloud identity.")]
    public LocalReference? CredentialsSecretRef { get; set; }
}

public sealed class AzureStoreSpec
{
    [Description("URL of the storage account's blob service.")]
    [Required]
    [Pattern(RaftBackupStoreSpec.UrlPattern)]
    public string AccountUrl { get; set; } = string.Empty;

    [Description("Name of an existing container.")]
    [Required]
    [Length(minLength: 1)]
    public string Container { get; set; } = string.Empty;

    [Description("Path that is prepended to all object names.")]
    [Pattern(RaftBackupStoreSpec.PathPattern)]
    public string? Prefix { get; set; }

    [Description("Secret with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN. If unset, pods use their cloud identity.")]
    public LocalReference? CredentialsSecretRef { get; set; }
}

public sealed class VolumeStoreSpec
{
    [Description("Name of the PVC. Several pods can mount it at the same time, so prefer the access mode ReadWriteMany.")]
    [Required]
    [Pattern(LocalReference.NamePattern)]
    public string ClaimName { get; set; } = string.Empty;

    [Description("Directory within the volume.")]
    [Pattern(RaftBackupStoreSpec.PathPattern)]
    public string? SubPath { get; set; }
}

public sealed class StoreEncryptionSpec
{
    [Description("256-bit key for new objects: 32 bytes, or their hexadecimal or Base64 encoding.")]
    [Required]
    public SecretKeyReference KeySecretRef { get; set; } = new();

    [Description("Older keys that existing objects still need.")]
    public IList<SecretKeyReference>? PreviousKeySecretRefs { get; set; }
}

public sealed class AgentPodSpec
{
    [Description("Additional pod labels. Labels set by the operator take precedence.")]
    public IDictionary<string, string>? Labels { get; set; }

    [Description("Additional pod annotations.")]
    public IDictionary<string, string>? Annotations { get; set; }

    [Description("CPU and memory of each pod.")]
    public ResourceRequirementsSpec? Resources { get; set; }

    [Description("User and group IDs. If unset, all IDs are 65532. On OpenShift, use an empty object.")]
    public SecurityContextSpec? SecurityContext { get; set; }

    [Description("Secrets with credentials for the registry of the agent image.")]
    public IList<V1LocalObjectReference>? ImagePullSecrets { get; set; }

    [Description("Labels that a node must have to run the pods.")]
    public IDictionary<string, string>? NodeSelector { get; set; }

    [Description("Tolerations of the pods.")]
    public IList<V1Toleration>? Tolerations { get; set; }
}
