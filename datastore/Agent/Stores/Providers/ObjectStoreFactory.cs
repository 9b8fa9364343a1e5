// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Stores.Transfers;
using Raft.AgentApi;

namespace Raft.Agent.Stores.Providers;

internal static class ObjectStoreFactory
{
    /// <summary>Creates a client without sending a request.</summary>
    /// <exception cref="ObjectStoreException">The settings are invalid.</exception>
    public static IObjectStore Create(StoreSettings settings, ILogger logger, StoreLimits? limits = null)
    {
        var prefix = settings.Prefix?.Trim('/') ?? "";
        if (prefix.Length > 0 && !RetryingObjectStore.IsValidName(prefix))
            throw new ObjectStoreException(StoreFailure.InvalidSettings, $"invalid prefix '{prefix}': expected a path such as 'a/b'");

        return new RetryingObjectStore(CreateProvider(settings), prefix.Length > 0 ? prefix + "/" : "", limits ?? new(), logger);
    }

    public static IStoreProvider CreateProvider(StoreSettings settings)
    {
        var secret = settings.CredentialsDirectory is { } directory ? new CredentialFiles(directory) : null;
        return (settings.S3, settings.Gcs, settings.Azure, settings.Volume) switch
        {
            ({ } s3, null, null, null) => new S3Provider(s3, secret, StoreHttp.CreateClient(settings.CaFile)),
            (null, { } gcs, null, null) => new GcsProvider(gcs, new GcsClient(secret, StoreHttp.CreateClient(settings.CaFile))),
            (null, null, { } azure, null) => new AzureProvider(azure, secret, StoreHttp.CreateClient(settings.CaFile)),
            (null, null, null, { } volume) => new VolumeProvider(volume),
            _ => throw new ObjectStoreException(StoreFailure.InvalidSettings, "set exactly one of s3, gcs, azure and volume"),
        };
    }
}
