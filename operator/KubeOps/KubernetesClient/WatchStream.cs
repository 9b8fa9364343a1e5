// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace KubeOps.KubernetesClient;

/// <summary>Reads the response to a watch, which contains one JSON document per line.</summary>
internal static class WatchStream
{
    /// <summary>Yields watch events until the server closes the stream.</summary>
    /// <exception cref="HttpOperationException">
    /// The server closed the stream with an error. 410 Gone means that it no longer has the requested version.
    /// </exception>
    public static async IAsyncEnumerable<(WatchEventType Type, TEntity Entity)> ReadAsync<TEntity>(
        HttpResponseMessage response, [EnumeratorCancellation] CancellationToken cancellationToken)
        where TEntity : IKubernetesObject<V1ObjectMeta>
    {
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false));
        while (await reader.ReadLineAsync(cancellationToken).ConfigureAwait(false) is { } line)
        {
            if (line.Length == 0)
                continue;
            var change = KubernetesJson.Deserialize<JsonElement>(line);
            var type = change.GetProperty("type").GetString();
            var body = change.GetProperty("object");
            if (type == "ERROR")
                throw ErrorOf(KubernetesJson.Deserialize<V1Status>(body));
            yield return (Enum.Parse<WatchEventType>(type!, ignoreCase: true), KubernetesJson.Deserialize<TEntity>(body));
        }
    }

    private static HttpOperationException ErrorOf(V1Status? status)
    {
        using var response = new HttpResponseMessage((HttpStatusCode)(status?.Code ?? 500));
        return new HttpOperationException($"the server ended the watch: {status?.Message}")
        {
            Response = new HttpResponseMessageWrapper(response, status?.Message ?? string.Empty),
        };
    }
}
