// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Planning.Observation;
using Raft.Protocol;

namespace Raft.Operator.Planning.Tests;

/// <summary>The cause of a crash comes from the end of the container's log, which can also have audit lines with clients' keys.</summary>
public sealed class CrashCauseTests
{
    [Theory]
    [InlineData("/tenant/key", "Segmentation fault")]
    [InlineData("/tenant/No space left", "Segmentation fault")]
    [InlineData("/tenant/ fail: No space left", "09:10:45 crit: the invariant is violated")]
    [InlineData("/tenant/ fail: No space left", """{"LogLevel":"Critical","Message":"the invariant is violated"}""")]
    public void Audit_lines_are_no_part_of_it(string key, string error)
    {
        var audit = $$"""{{AuditText.LineStart}}"write","user":"shop","keys":[{"op":"put","key":"{{key}}"}]}""" + "\n";
        var cut = $"{new string('k', 2048)}{audit[20..]}{error}\n{audit}"[^2048..];

        foreach (var log in new[] { $"{error}\n{audit}", $"{audit}{error}\n{audit}", cut })
        {
            var server = new V1ContainerStatus { State = new() { Terminated = new() { ExitCode = 139, Message = log } } };

            var cause = PodTrouble.Describe(new() { Metadata = new() }, server, problem: null);

            Assert.StartsWith($"restarting after exit code 139 ({error});", cause, StringComparison.Ordinal);
            Assert.True(PodTrouble.HasFailingImage(server));
        }
    }
}
