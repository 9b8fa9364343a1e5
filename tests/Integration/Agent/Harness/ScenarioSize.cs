// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Tests.Harness;

internal static class ScenarioSize
{
    /// <summary>Returns the full size if <c>LONG=1</c> is set, as in <c>make recovery-scenarios</c>.</summary>
    public static T Select<T>(T small, T full) => Environment.GetEnvironmentVariable("LONG") == "1" ? full : small;
}
