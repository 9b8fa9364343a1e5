// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Http.Headers;
using System.Text;
using k8s;
using k8s.Autorest;

namespace KubeOps.KubernetesClient;

/// <summary>Sends raw HTTP requests using the address and credentials of an existing Kubernetes client.</summary>
internal sealed class ApiConnection(IKubernetes kubernetes)
{
    private readonly Kubernetes _kubernetes = kubernetes as Kubernetes
        ?? throw new ArgumentException($"expected a {typeof(Kubernetes)}, got a {kubernetes.GetType()}", nameof(kubernetes));

    /// <summary>Sends a request and deserializes the response.</summary>
    /// <exception cref="HttpOperationException">The response has an error status code.</exception>
    public async Task<T> SendAsync<T>(
        HttpMethod method, string path, string? body, string contentType, CancellationToken cancellationToken)
    {
        using var response = await OpenAsync(method, path, body, contentType, cancellationToken).ConfigureAwait(false);
        return await DeserializeAsync<T>(response, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads an object, or returns null if it does not exist.</summary>
    /// <remarks>Missing objects are common, so this method avoids the cost of an exception.</remarks>
    /// <exception cref="HttpOperationException">The response has an error status code other than 404.</exception>
    public async Task<T?> FindAsync<T>(string path, CancellationToken cancellationToken)
    {
        using var response = await OpenAsync(HttpMethod.Get, path, content: null, HttpStatusCode.NotFound, cancellationToken)
            .ConfigureAwait(false);
        if (response.StatusCode != HttpStatusCode.NotFound)
            return await DeserializeAsync<T>(response, cancellationToken).ConfigureAwait(false);
        // Disposing of an unread response would reset the HTTP/2 stream.
        await response.Content.LoadIntoBufferAsync(cancellationToken).ConfigureAwait(false);
        return default;
    }

    /// <summary>Sends a request and returns as soon as the response headers have arrived.</summary>
    /// <exception cref="HttpOperationException">The response has an error status code.</exception>
    public Task<HttpResponseMessage> OpenAsync(
        HttpMethod method, string path, string? body, string contentType, CancellationToken cancellationToken) =>
        OpenAsync(method, path, body is null ? null : (body, contentType), expectedError: null, cancellationToken);

    private async Task<HttpResponseMessage> OpenAsync(
        HttpMethod method, string path, (string Body, string Type)? content, HttpStatusCode? expectedError,
        CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, new Uri(_kubernetes.BaseUri, path)) { Version = HttpVersion.Version20 };
        request.Headers.TryAddWithoutValidation("Accept", "application/json");
        if (content is var (body, type))
        {
            request.Content = new StringContent(body, Encoding.UTF8);
            request.Content.Headers.ContentType = MediaTypeHeaderValue.Parse(type);
        }

        if (_kubernetes.Credentials is { } credentials)
            await credentials.ProcessHttpRequestAsync(request, cancellationToken).ConfigureAwait(false);
        var response = await _kubernetes.HttpClient
            .SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
        if (response.IsSuccessStatusCode || response.StatusCode == expectedError)
            return response;
        using (response)
        {
            var error = await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);
            throw new HttpOperationException(
                $"{method} {request.RequestUri!.AbsolutePath} failed with {(int)response.StatusCode}: {MessageOf(error)}")
            {
                Request = new HttpRequestMessageWrapper(request, content?.Body),
                Response = new HttpResponseMessageWrapper(response, error),
            };
        }
    }

    private static async Task<T> DeserializeAsync<T>(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        // The deserializer reads synchronously and would otherwise block a thread-pool thread on the network.
        await response.Content.LoadIntoBufferAsync(cancellationToken).ConfigureAwait(false);
        var stream = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        await using var _ = stream.ConfigureAwait(false);
        return KubernetesJson.Deserialize<T>(stream);
    }

    /// <summary>Extracts the message from a Status object. Any other body, such as a proxy's error page, is returned unchanged.</summary>
    private static string MessageOf(string content)
    {
        try
        {
            return KubernetesJson.Deserialize<k8s.Models.V1Status>(content)?.Message ?? content;
        }
        catch (System.Text.Json.JsonException)
        {
            return content;
        }
    }
}
