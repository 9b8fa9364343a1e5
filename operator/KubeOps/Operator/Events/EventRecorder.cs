// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using k8s;
using k8s.Autorest;
using k8s.Models;
using KubeOps.Abstractions.Builder;
using KubeOps.Abstractions.Entities;
using KubeOps.Abstractions.Events;
using KubeOps.KubernetesClient;
using KubeOps.Operator.Queue;
using Microsoft.Extensions.Logging;

namespace KubeOps.Operator.Events;

/// <summary>
/// Publishes Kubernetes events. Events with the same entity, reason and message are aggregated into one event with a count. Aggregation
/// works even across restarts, because the event name is derived from those values. Write failures are logged and otherwise ignored.
/// </summary>
internal sealed class EventRecorder(IKubernetesClient client, OperatorSettings settings, TimeProvider time, ILogger<EventRecorder> logger)
{
    public async Task PublishAsync(
        IKubernetesObject<V1ObjectMeta> entity, string reason, string message, EventType type, CancellationToken cancellationToken)
    {
        try
        {
            await WriteAsync(entity, reason, message, type, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error) when (error is HttpOperationException or HttpRequestException)
        {
            logger.LogInformation("Failed to write the {Reason} event for {Entity}: {Error}", reason, EntityKey.Of(entity), error.Message);
        }
    }

    private async Task WriteAsync(
        IKubernetesObject<V1ObjectMeta> entity, string reason, string message, EventType type, CancellationToken cancellationToken)
    {
        var name = NameOf(entity, reason, message, type);
        var now = time.GetUtcNow().UtcDateTime;
        var @namespace = entity.Metadata.NamespaceProperty is { Length: > 0 } own ? own : "default";
        try
        {
            await client.CreateAsync(
                new Corev1Event
                {
                    Metadata = new V1ObjectMeta { Name = name, NamespaceProperty = @namespace },
                    InvolvedObject = entity.MakeObjectReference(),
                    Reason = reason,
                    Message = message,
                    Type = type.ToString(),
                    Count = 1,
                    FirstTimestamp = now,
                    LastTimestamp = now,
                    Source = new V1EventSource { Component = settings.Name },
                    ReportingComponent = settings.Name,
                    ReportingInstance = Environment.MachineName,
                },
                cancellationToken).ConfigureAwait(false);
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.Conflict)
        {
            var existing = await client.GetAsync<Corev1Event>(name, @namespace, cancellationToken).ConfigureAwait(false);
            var timestamp = now.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
            var patch = string.Create(
                CultureInfo.InvariantCulture, $$"""{"count":{{(existing?.Count ?? 1) + 1}},"lastTimestamp":"{{timestamp}}"}""");
            await client.PatchAsync<Corev1Event>(
                new V1Patch(patch, V1Patch.PatchType.MergePatch), name, @namespace, cancellationToken: cancellationToken)
                .ConfigureAwait(false);
        }
    }

    private static string NameOf(IKubernetesObject<V1ObjectMeta> entity, string reason, string message, EventType type)
    {
        var digest = SHA256.HashData(Encoding.UTF8.GetBytes($"{entity.Metadata.Uid}\n{type}\n{reason}\n{message}"));
        // The name of the entity can already have the maximum length of 253 characters.
        var prefix = entity.Metadata.Name[..Math.Min(entity.Metadata.Name.Length, 200)].TrimEnd('.', '-');
        return $"{prefix}.{Convert.ToHexStringLower(digest.AsSpan(0, 8))}";
    }
}
