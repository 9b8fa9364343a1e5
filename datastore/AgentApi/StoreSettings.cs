// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;

namespace Raft.AgentApi;

/// <summary>The location of an object store and the files that give access to it. Exactly one of the four stores must be set.</summary>
public sealed record StoreSettings
{
    public S3Settings? S3 { get; init; }

    public GcsSettings? Gcs { get; init; }

    public AzureSettings? Azure { get; init; }

    public VolumeSettings? Volume { get; init; }

    /// <summary>A path that is prepended to all object names, such as <c>production</c>.</summary>
    public string? Prefix { get; init; }

    /// <summary>The mount path of a Secret with the keys in <see cref="StoreSecretKeys"/>. Null selects the pod's cloud identity.</summary>
    public string? CredentialsDirectory { get; init; }

    /// <summary>Replaces <see cref="CredentialsDirectory"/> with a lookup of the same keys, such as in the environment.</summary>
    [JsonIgnore]
    public Func<string, string?>? FindCredential { get; init; }

    /// <summary>A PEM file with the certificate authorities of the store. Null selects the system's root certificates.</summary>
    public string? CaFile { get; init; }

    public EncryptionSettings? Encryption { get; init; }
}

public sealed record S3Settings(string Bucket)
{
    /// <summary>The region in request signatures. Defaults to <c>us-east-1</c>.</summary>
    public string? Region { get; init; }

    /// <summary>The URL of an S3-compatible store. Null selects Amazon S3.</summary>
    public string? Endpoint { get; init; }

    /// <summary>Whether the bucket is part of the path instead of the host name. Defaults to true if an endpoint is set.</summary>
    public bool? ForcePathStyle { get; init; }
}

public sealed record GcsSettings(string Bucket)
{
    /// <summary>The URL of a private or regional endpoint, without a path. Null selects the global endpoint.</summary>
    public string? Endpoint { get; init; }
}

public sealed record AzureSettings(string AccountUrl, string Container);

/// <param name="Path">The mount path of the volume.</param>
public sealed record VolumeSettings(string Path);

/// <summary>Files with one 256-bit key each: 32 bytes, or their hexadecimal or Base64 encoding.</summary>
/// <param name="KeyFile">The key for new objects.</param>
/// <param name="PreviousKeyFiles">Keys that are only used for reading. Files that do not exist are ignored.</param>
public sealed record EncryptionSettings(string KeyFile, IReadOnlyList<string> PreviousKeyFiles);
