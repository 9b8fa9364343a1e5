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
}
