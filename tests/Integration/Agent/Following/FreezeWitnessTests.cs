// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Time.Testing;
using Raft.Agent.Following;
using Raft.Client;
using Raft.Protocol.V1;

namespace Raft.Agent.Tests.Following;

[Trait("Starts", "nothing")]
public sealed class FreezeWitnessTests
{
    [Fact]
    public void A_check_of_the_freeze_counts_from_its_start_and_for_a_limited_time()
    {
        var time = new FakeTimeProvider();
        var member = new MemberChannel(new("http://127.0.0.1:2379"));
        using var source = new SourceCluster(new([member]) { Time = time });
        using var witness = new FreezeWitness(source);
        Assert.False(witness.IsWatched);

        var startedAt = time.GetTimestamp();
        time.Advance(TimeSpan.FromMilliseconds(StandbyState.SilenceMs - 1));
        witness.NoteCheck(startedAt, member);
        Assert.True(witness.IsWatched);

        time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.False(witness.IsWatched);
    }
}
