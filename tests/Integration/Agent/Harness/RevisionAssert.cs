// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol;

namespace Raft.Agent.Tests.Harness;

internal static class RevisionAssert
{
    /// <summary>Requires the first write after a jump to the clock, which has happened during the test.</summary>
    public static void HasJumped(long revision)
    {
        var now = DateTimeOffset.UtcNow;
        Assert.InRange(revision, RevisionJump.RevisionAt(now.AddMinutes(-10)), RevisionJump.RevisionAt(now) + 1);
    }
}
