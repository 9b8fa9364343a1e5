// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.Abstractions.Events;

namespace Raft.Operator.Extensions.Events;

/// <summary>
/// Drops repeated events and truncates long messages. KubeOps does neither, and makes two requests for each event, which a failing step
/// would cause on every retry. The count of an event does not include the dropped repeats.
/// </summary>
internal sealed class EventThrottle(EventPublisher publish, TimeProvider time)
{
    public const int RememberedEventsMax = 4096;
    private const int MessageLengthMax = 1024;
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Uid, string Reason, string Message, EventType Type), long> _publishedAt = [];

    public Task PublishAsync(
        IKubernetesObject<V1ObjectMeta> entity, string reason, string message, EventType type, CancellationToken cancellationToken)
    {
        if (message.Length > MessageLengthMax)
            message = message[..(char.IsLowSurrogate(message[MessageLengthMax]) ? MessageLengthMax - 1 : MessageLengthMax)];
        var key = (entity.Metadata.Uid, reason, message, type);
        lock (_lock)
        {
            if (_publishedAt.TryGetValue(key, out var timestamp) && time.GetElapsedTime(timestamp) < RepeatInterval)
                return Task.CompletedTask;
            // Forgetting an event costs at most one early repeat.
            if (_publishedAt.Count >= RememberedEventsMax)
                _publishedAt.Clear();
            _publishedAt[key] = time.GetTimestamp();
        }

        return publish(entity, reason, message, type, cancellationToken);
    }
}
