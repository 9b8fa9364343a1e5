// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;
using Raft.Transport.Connections;
using static Raft.Transport.Tests.TestMessages;
using Reason = Raft.Protocol.V1.Rejection.Types.Reason;

namespace Raft.Transport.Tests;

public sealed class PeerVersionsTests
{
    [Theory]
    [InlineData(10, 0, 0, "0.1.0 or earlier supports at most cluster version 2, but ours needs at least 10")]
    [InlineData(10, 9, 9, "theirs supports at most cluster version 9, but ours needs at least 10")]
    [InlineData(10, 9, 10, null)] // a new member of the last release, which has not received the state yet
    [InlineData(10, 10, 99, null)]
    [InlineData(10, 98, 99, "but theirs needs at least 98")]
    public async Task Accepts_a_caller_only_if_the_ranges_overlap(uint current, uint min, uint max, string? refusal)
    {
        await using var two = await TestPeer.StartAsync(Options(Two) with { SoftwareVersion = "ours", GetClusterVersion = () => current });
        using var connection = await RawConnection.OpenAsync(two);
        var hello = RawConnection.Hello(two);
        (hello.DirectoryId, hello.Versions) = (1, max == 0 ? null : new() { Min = min, Max = max, Software = "theirs" });

        await connection.SendAsync([.. PeerConnection.Preface, .. RawConnection.Frame(hello)]);

        var reply = await connection.ReadAsync(PeerReply.Parser);
        Assert.Equal(refusal is null ? null : Reason.UnsupportedVersion, reply!.Rejection?.Reason);
        Assert.Contains(refusal ?? "", reply.Rejection?.Message ?? "", StringComparison.Ordinal);
        Assert.Equal(refusal is null, two.Options.Directories.Of([One]).Count == 1);
    }

    [Fact]
    public void A_migrating_member_accepts_only_peers_that_have_migrated_too()
    {
        var options = Options(One) with { IsMigrating = static () => true };

        PeerVersions.Check(new VersionRange { Min = 10, Max = 10 }, options);

        Assert.Throws<PeerRejectedException>(() => PeerVersions.Check(new VersionRange { Min = 9, Max = 10 }, options));
    }

    [Fact]
    public void A_rejection_by_an_incompatible_peer_is_not_taken_for_data_loss()
    {
        var reply = new PeerReply { ClusterId = 7, MemberId = Two.Value, Rejection = new() { Reason = Reason.DataLost } };

        var error = Assert.Throws<PeerRejectedException>(() => Handshake.CheckReply(reply, Two, Options(One)));

        Assert.Equal(Reason.UnsupportedVersion, error.Reason);
    }
}
