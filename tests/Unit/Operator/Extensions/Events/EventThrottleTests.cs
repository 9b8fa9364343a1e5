// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using KubeOps.Abstractions.Events;
using Microsoft.Extensions.Time.Testing;
using Raft.Operator.Extensions.Events;

namespace Raft.Operator.Extensions.Tests.Events;

public sealed class EventThrottleTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly List<string> _published = [];
    private readonly EventThrottle _throttle;

    public EventThrottleTests() => _throttle = new EventThrottle(
        (_, _, message, _, _) =>
        {
            _published.Add(message);
            return Task.CompletedTask;
        },
        _time);

    [Fact]
    public async Task A_repeated_event_is_published_once_in_30_seconds()
    {
        await PublishAsync("a");
        _time.Advance(TimeSpan.FromSeconds(29));
        await PublishAsync("a");
        Assert.Equal(["a"], _published);

        _time.Advance(TimeSpan.FromSeconds(1));
        await PublishAsync("a");
        await PublishAsync("a");
        Assert.Equal(["a", "a"], _published);
    }

    [Fact]
    public async Task An_event_with_another_entity_reason_type_or_message_is_not_a_repeat()
    {
        await PublishAsync("a");
        await PublishAsync("a", uid: "2");
        await PublishAsync("a", reason: "Other");
        await PublishAsync("a", type: EventType.Warning);
        await PublishAsync("b");

        Assert.Equal(["a", "a", "a", "a", "b"], _published);
    }

    [Theory]
    [InlineData(1024, "")]
    [InlineData(1024, "b")]
    [InlineData(1023, "\U0001F600")]
    public async Task A_long_message_is_truncated_between_characters(int length, string rest)
    {
        var kept = new string('a', length);

        await PublishAsync(kept + rest);

        Assert.Equal([kept], _published);
    }

    [Fact]
    public async Task The_number_of_remembered_events_is_limited()
    {
        await PublishAsync("first");
        for (var i = 0; i < EventThrottle.RememberedEventsMax; i++)
            await PublishAsync($"event {i}");

        await PublishAsync("first");

        Assert.Equal("first", _published[^1]);
    }

    private Task PublishAsync(string message, string uid = "1", string reason = "Failed", EventType type = EventType.Normal) =>
        _throttle.PublishAsync(new V1Pod { Metadata = new() { Uid = uid } }, reason, message, type, TestContext.Current.CancellationToken);
}
