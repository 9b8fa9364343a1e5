// SPDX-License-Identifier: Apache-2.0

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
        // The deserializer reads synchronously and would otherwise block a thread-pool thread on the network.
        await response.Content.LoadIntoBufferAsync(cancellationToken).ConfigureAwait(false);
        var stream = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        await using var _ = stream.ConfigureAwait(false);
        return KubernetesJson.Deserialize<T>(stream);
    }

    /// <summary>Sends a request and returns as soon as the response headers have arrived.</summary>
    /// <exception cref="HttpOperationException">The response has an error status code.</exception>
    public async Task<HttpResponseMessage> OpenAsync(
        HttpMethod method, string path, string? body, string contentType, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, new Uri(_kubernetes.BaseUri, path)) { Version = System.Net.HttpVersion.Version20 };
        request.Headers.TryAddWithoutValidation("Accept", "application/json");
        if (body is not null)
        {
            request.Content = new StringContent(body, Encoding.UTF8);
            request.Content.Headers.ContentType = MediaTypeHeaderValue.Parse(contentType);
        }

        if (_kubernetes.Credentials is { } credentials)
            await credentials.ProcessHttpRequestAsync(request, cancellationToken).ConfigureAwait(false);
        var response = await _kubernetes.HttpClient
            .SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
        if (response.IsSuccessStatusCode)
            return response;
        using (response)
        {
            var content = await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);
            throw new HttpOperationException(
                $"{method} {request.RequestUri!.AbsolutePath} failed with {(int)response.StatusCode}: {MessageOf(content)}")
            {
                Request = new HttpRequestMessageWrapper(request, body),
                Response = new HttpResponseMessageWrapper(response, content),
            };
        }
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
