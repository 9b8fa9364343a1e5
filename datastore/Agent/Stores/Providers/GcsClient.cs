// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Google.Apis.Auth.OAuth2;
using Raft.AgentApi;

namespace Raft.Agent.Stores.Providers;

/// <summary>Sends authorized requests to the JSON API of Google Cloud Storage.</summary>
/// <param name="secret">Null selects the Application Default Credentials, such as Workload Identity Federation for GKE.</param>
internal sealed class GcsClient(CredentialFiles? secret, HttpClient http) : IDisposable
{
    /// <summary>The status with which the API acknowledges a part that is not the last one.</summary>
    public const HttpStatusCode ResumeIncomplete = HttpStatusCode.PermanentRedirect;

    private const string Scope = "https://www.googleapis.com/auth/devstorage.read_write";
    private const int JsonBytesMax = 8 * 1024 * 1024;

    private volatile Identity? _identity;

    /// <exception cref="HttpRequestException">
    /// The request failed. The exception contains the API's status code and error message.
    /// </exception>
    public async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var credential = await GetCredentialAsync(cancellationToken);
        request.Headers.Authorization = new AuthenticationHeaderValue(
            "Bearer", await credential.GetAccessTokenForRequestAsync(authUri: null, cancellationToken));
        var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        if (response.IsSuccessStatusCode || (response.StatusCode == ResumeIncomplete && request.Method == HttpMethod.Put))
            return response;

        using (response)
        {
            var isJson = response.Content.Headers.ContentType?.MediaType == "application/json";
            var message = isJson ? (await ReadAsync<ErrorResponse>(response, cancellationToken)).Error?.Message : null;
            throw new HttpRequestException(message ?? $"{response.StatusCode:D} {response.ReasonPhrase}", null, response.StatusCode);
        }
    }

    public static async Task<T> ReadAsync<T>(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        await response.Content.LoadIntoBufferAsync(JsonBytesMax, cancellationToken);
        return await response.Content.ReadFromJsonAsync<T>(cancellationToken) ?? throw new JsonException("the response is null");
    }

    public void Dispose() => http.Dispose();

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
            throw new ObjectStoreException(StoreFailure.AccessDenied, "the pod has no Google Cloud identity", exception);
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

    private sealed record ErrorResponse(ErrorDetail? Error);

    private sealed record ErrorDetail(string? Message);
}
