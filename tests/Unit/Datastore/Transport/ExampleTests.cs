// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Logging.Abstractions;
using Raft.Consensus;
using static Raft.Transport.Tests.TestMessages;

namespace Raft.Transport.Tests;

/// <summary>Compiles and runs the example in the documentation of <see cref="PeerTransport"/>.</summary>
public sealed class ExampleTests
{
    [Fact]
    public async Task A_follower_requests_the_read_index_from_the_leader()
    {
        await using var leader = await TestPeer.StartAsync(Options(Two));
        var (options, inbox, logger) = (Options(One), new TestInbox(), NullLogger<PeerTransport>.Instance);
        var peerUrls = new Dictionary<MemberId, IReadOnlyList<string>> { [leader.Id] = [leader.Url] };
        var (heartbeat, term, cancellation) = (Heartbeat(1), new Term(2), TestContext.Current.CancellationToken);

        await using var transport = new PeerTransport(options, inbox, logger);
        transport.Update(peerUrls); // connects in the background

        transport.Send([heartbeat]); // does not block; the message may be lost
        var readIndex = await transport.ReadIndexAsync(leader.Id, term, cancellation);

        Assert.Equal(new LogIndex(42), readIndex);
    }

    [Fact]
    public void The_documented_example_matches_the_test_code() =>
        DocumentationExample.AssertTested("datastore/Transport/PeerTransport.cs", "tests/Unit/Datastore/Transport/ExampleTests.cs");
}
