// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Stores.Transfers;
using Raft.AgentApi;

namespace Raft.Agent.Stores.Providers;

internal static class ObjectStoreFactory
{
    private static readonly string[] GoogleDomains = [".googleapis.com"];

    private static readonly string[] AzureDomains =
        [".blob.core.windows.net", ".blob.storage.azure.net", ".blob.core.usgovcloudapi.net", ".blob.core.chinacloudapi.cn"];

    /// <summary>Creates a client without sending a request.</summary>
    /// <exception cref="ObjectStoreException">The settings are invalid.</exception>
    public static IObjectStore Create(StoreSettings settings, ILogger logger, StoreLimits? limits = null)
    {
        var prefix = settings.Prefix?.Trim('/') ?? "";
        if (prefix.Length > 0 && !RetryingObjectStore.IsValidName(prefix))
            throw new ObjectStoreException(StoreFailure.InvalidSettings, $"invalid prefix '{prefix}': expected a path such as 'a/b'");

        return new RetryingObjectStore(CreateProvider(settings, logger), prefix.Length > 0 ? prefix + "/" : "", limits ?? new(), logger);
    }

    public static IStoreProvider CreateProvider(StoreSettings settings, ILogger logger)
    {
        var secret = settings.CredentialsDirectory is { } directory ? new CredentialFiles(directory)
            : settings.FindCredential is { } find ? new CredentialFiles(find)
            : null;
        if (secret is null)
        {
            CheckTokenRecipient(settings.Gcs?.Endpoint, "gcs.endpoint", GoogleDomains);
            CheckTokenRecipient(settings.Azure?.AccountUrl, "azure.accountUrl", AzureDomains);
        }

        return (settings.S3, settings.Gcs, settings.Azure, settings.Volume) switch
        {
            ({ } s3, null, null, null) => new S3Provider(s3, secret, StoreHttp.CreateClient(settings.CaFile)),
            (null, { } gcs, null, null) => new GcsProvider(gcs, secret, StoreHttp.CreateHandler(settings.CaFile)),
            (null, null, { } azure, null) => new AzureProvider(azure, secret, StoreHttp.CreateClient(settings.CaFile)),
            (null, null, null, { } volume) => new VolumeProvider(volume, settings.Prefix?.Trim('/'), MountCheck.OfMachine, logger),
            _ => throw new ObjectStoreException(StoreFailure.InvalidSettings, "set exactly one of s3, gcs, azure and volume"),
        };
    }

    /// <summary>
    /// Restricts the hosts that receive a bearer token, because a recipient can impersonate the pod. S3 needs no check, because it only
    /// receives signatures.
    /// </summary>
    private static void CheckTokenRecipient(string? url, string setting, string[] domains)
    {
        if (url is null)
            return;
        var uri = new Uri(StoreHttp.CheckUrl(url, setting));
        if (uri.Scheme != Uri.UriSchemeHttps || !domains.Any(domain => uri.Host.EndsWith(domain, StringComparison.Ordinal)))
        {
            throw new ObjectStoreException(
                StoreFailure.InvalidSettings,
                $"with a cloud identity, {setting} must use https and a host in {string.Join(", ", domains)}; set credentialsSecretRef");
        }
    }
}
