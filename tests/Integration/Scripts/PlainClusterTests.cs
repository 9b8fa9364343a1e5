// SPDX-License-Identifier: Apache-2.0

namespace Raft.Scripts.Tests;

public sealed class PlainClusterTests
{
    /// <summary>
    /// Regression test: on a machine with Docker installed, the plain (non-Docker) cluster hung, because its nodes could not reach each
    /// other.
    /// </summary>
    [Fact]
    public Task Nodes_can_connect_even_if_docker_drops_forwarded_packets() =>
        IsolatedScript.AssertSucceedsAsync("connect-nodes.sh", "tests/EndToEnd/cluster");
}
