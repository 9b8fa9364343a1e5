// SPDX-License-Identifier: Apache-2.0

using CsCheck;

namespace Raft.Serving.Tests.Watching;

/// <summary>
/// Runs random writes, compactions and event drops with slow and fast clients, and checks the received events against the full history.
/// </summary>
[Trait("Cases", "scaled")]
public sealed class WatchModelTests
{
    [Fact]
    public void Each_watcher_receives_each_event_once_in_order_and_in_complete_revisions() =>
        Gen.Int[1, int.MaxValue].Seeded().Sample(
            static seed =>
            {
                using var run = new WatchRun(seed);
                run.Run(steps: 300);
            },
            iter: RandomCases.Scale(400),
            threads: 1);
}
