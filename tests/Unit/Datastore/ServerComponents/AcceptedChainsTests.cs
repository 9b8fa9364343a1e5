// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Time.Testing;
using Raft.Processes;
using Raft.Server.Connections.Tls;

namespace Raft.ServerComponents.Tests;

public sealed class AcceptedChainsTests
{
    [Fact]
    public void A_chain_is_checked_again_if_it_was_refused_is_sent_differently_or_has_an_expired_authority()
    {
        using var root = new TestAuthority("root", validity: TimeSpan.FromHours(1));
        using var leaf = new TestAuthority("leaf", validity: TimeSpan.FromHours(5));
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        var chains = new AcceptedChains(time);

        Assert.Equal("refused", Check("refused", leaf));
        Assert.Null(Check(null, leaf));
        Assert.Null(Check("checked again", leaf));
        Assert.Equal("checked again", Check("checked again", leaf, root));
        time.Advance(TimeSpan.FromDays(2));
        Assert.Equal("checked again", Check("checked again", leaf));

        string? Check(string? verdict, params TestAuthority[] sent) => chains.Check([.. sent.Select(one => one.Certificate)], use =>
        {
            use(leaf.Certificate);
            use(root.Certificate);
            return verdict;
        }, chain: []);
    }
}
