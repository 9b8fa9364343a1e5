// SPDX-License-Identifier: Apache-2.0

using System.Net.Http.Headers;
using Google.Apis.Auth.OAuth2;
using Raft.AgentApi;

namespace Raft.Agent.Stores.Providers;

/// <summary>Authorizes the requests to Google Cloud Storage with the current key, which can be rotated at any time.</summary>
/// <param name="secret">Null selects the Application Default Credentials, such as Workload Identity Federation for GKE.</param>
internal sealed class GcsAuthorization(CredentialFiles? secret, Uri endpoint, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private const string Scope = "https://www.googleapis.com/auth/devstorage.read_write";

    private volatile Identity? _identity;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // The host of an upload session is ignored, so that the data and the access token only go to the configured endpoint.
        request.RequestUri = new Uri(endpoint.GetLeftPart(UriPartial.Authority) + request.RequestUri!.PathAndQuery);
        var credential = await GetCredentialAsync(cancellationToken);
        request.Headers.Authorization = new AuthenticationHeaderValue(
            "Bearer", await credential.GetAccessTokenForRequestAsync(authUri: null, cancellationToken));
        return await base.SendAsync(request, cancellationToken);
    }

    private async Task<ITokenAccess> GetCredentialAsync(CancellationToken cancellationToken)
    {
        var key = secret?.Read(StoreSecretKeys.GcsServiceAccountKey);
        if (_identity is not { } identity || identity.Key != key)
        {
            var credential = key is null ? await FindDefaultCredentialAsync(cancellationToken) : ParseKey(key);
            _identity = identity = new Identity(key, credential.CreateScoped(Scope));
        }

        return identity.Credential;
    }

    private static async Task<GoogleCredential> FindDefaultCredentialAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await GoogleCredential.GetApplicationDefaultAsync(cancellationToken);
        }
        catch (InvalidOperationException exception)
        {
            throw new ObjectStoreException(
                StoreFailure.AccessDenied, "no Google Cloud identity was found; provide the key of a service account", exception);
        }
    }

    /// <summary>Accepts only service account keys. Other credential types can make the library read files and run programs.</summary>
    private static GoogleCredential ParseKey(string json)
    {
        try
        {
            return CredentialFactory.FromJson<ServiceAccountCredential>(json).WithUseJwtAccessWithScopes(true).ToGoogleCredential();
        }
        catch (Exception)
        {
            // Omit the inner exception, because its message may contain the private key.
            throw new ObjectStoreException(
                StoreFailure.InvalidSettings, $"{StoreSecretKeys.GcsServiceAccountKey} is not the JSON key of a service account");
        }
    }

    private sealed record Identity(string? Key, ITokenAccess Credential);
}
