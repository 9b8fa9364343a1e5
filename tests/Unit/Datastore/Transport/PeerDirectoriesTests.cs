// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using static Raft.Transport.Tests.TestMessages;

namespace Raft.Transport.Tests;

/// <summary>
/// Verifies that peers reject a member that restarts with a different data directory, because that member has lost its data.
/// </summary>
public sealed class PeerDirectoriesTests
{
    private static readonly MemberId Three = new(0x3333);

    [Fact]
    public async Task Rejects_a_member_that_restarts_with_a_different_data_directory()
    {
        await using var two = await TestPeer.StartAsync(Options(Two) with { DirectoryId = 2 });
        await using (var one = await TestPeer.StartAsync(Options(One) with { DirectoryId = 1 }))
        {
            one.SetPeers(two);
            await one.UntilConnectedAsync(Two);
        }

        await using var empty = await TestPeer.StartAsync(Options(One) with { DirectoryId = 3 });
        two.SetPeers(empty);
        empty.SetPeers(two);
        empty.Transport.Send([Heartbeat(1)]);

        Assert.Equal(Two, await empty.Inbox.ReportedDataLoss.Task.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken));
        await two.Log.UntilContainsAsync("Connection to peer 1111");
        await two.Log.UntilContainsAsync("member 1111 has lost its data");
        Assert.False(two.Transport.IsConnected(One));
        Assert.Equal(0, two.Inbox.MessageCount);
    }

    /// <summary>Member 3 starts while member 1 is down, and member 1 loses its data while member 3 is down.</summary>
    [Fact]
    public async Task Detects_a_replaced_data_directory_using_an_ID_learned_from_a_third_member()
    {
        await using var three = await TestPeer.StartAsync(Options(Three) with { DirectoryId = 3 });
        await using (var two = await TestPeer.StartAsync(Options(Two) with { DirectoryId = 2 }))
        {
            await using (var one = await TestPeer.StartAsync(Options(One) with { DirectoryId = 1 }))
            {
                two.SetPeers(one);
                await two.UntilConnectedAsync(One);
            }

            three.SetPeers(two);
            await three.UntilConnectedAsync(Two);
        }

        await using var empty = await TestPeer.StartAsync(Options(One) with { DirectoryId = 4 });
        empty.SetPeers(three);
        var reportedBy = await empty.Inbox.ReportedDataLoss.Task.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
        Assert.Equal(Three, reportedBy);
    }

    [Fact]
    public async Task Accepts_a_member_that_restarts_with_the_same_data_directory()
    {
        Dictionary<ulong, ulong> saved = [];
        for (var run = 0; run < 2; run++)
        {
            var directories = new PeerDirectories(saved, known => saved = new(known));
            await using var two = await TestPeer.StartAsync(Options(Two) with { DirectoryId = 2, Directories = directories });
            await using var one = await TestPeer.StartAsync(Options(One) with { DirectoryId = 1 });
            one.SetPeers(two);
            await one.UntilConnectedAsync(Two);
            Assert.Equal(1UL, Assert.Contains(One.Value, saved));
        }
    }

    [Fact]
    public void Rejects_a_member_whose_directory_ID_could_not_be_recorded()
    {
        var isFull = true;
        var directories = new PeerDirectories(new Dictionary<ulong, ulong>(), _ =>
        {
            if (isFull)
            {
                throw new IOException("No space left on device");
            }
        });

        Assert.Throws<IOException>(() => directories.TryAccept(One, 1));
        Assert.Empty(directories.Of([One]));

        isFull = false;
        Assert.True(directories.TryAccept(One, 2));
        Assert.True(directories.TryAccept(One, 2));
        Assert.False(directories.TryAccept(One, 1));
    }
}
