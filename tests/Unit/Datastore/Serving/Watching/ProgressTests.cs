// SPDX-License-Identifier: Apache-2.0

using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Serving.Tests.Watching;

public sealed class ProgressTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_notification_never_lets_a_client_resume_before_its_start_revision(bool isRequested)
    {
        using var fixture = new WatchFixture();
        var client = fixture.Open(new() { Key = Bytes("a"), StartRevision = 5, ProgressNotify = true });
        client.Channel.Create(new() { Key = Bytes("b") });

        while (fixture.Revision < 5)
        {
            fixture.Put("other", "");
            if (isRequested)
                client.Channel.RequestProgress();
            else
                client.Channel.SendProgress();
        }

        var reported = new List<long>();
        while (client.Channel.TryTake(out var message))
        {
            if (!message.IsCreated)
                reported.Add(message.Revision);
        }

        Assert.Equal([4, 5], reported);
    }

    /// <summary>The history and the headers come from the store, which is ahead of the events that have been dispatched.</summary>
    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 2)]
    [InlineData(false, 0)]
    public void A_notification_waits_for_the_revision_that_the_client_has_seen(bool isRequested, long start)
    {
        using var fixture = new WatchFixture();
        var client = fixture.Open(new() { Key = Bytes("idle"), ProgressNotify = true });
        fixture.Put("a", "1");
        if (start > 0)
            client.Channel.Create(new() { Key = Bytes("a"), StartRevision = start });
        if (isRequested)
            client.Channel.RequestProgress();
        fixture.Dispatches = false;
        fixture.Put("a", "2");
        if (start == 0)
            client.Channel.Create(new() { Key = Bytes("a") });

        fixture.CatchUp(client);
        if (!isRequested)
            client.Channel.SendProgress();
        fixture.Hub.Dispatch();
        client.TakeIfWoken();

        var notification = Assert.Single(client.Messages, static message => message is { IsCreated: false, Events.Count: 0 });
        Assert.Equal(3, notification.Revision);
    }
}
