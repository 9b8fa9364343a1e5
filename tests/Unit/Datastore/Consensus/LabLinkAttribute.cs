// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using System.Runtime.CompilerServices;
using Raft.Consensus.Tests;
using Raft.World;
using Xunit.v3;

[assembly: LabLink]

namespace Raft.Consensus.Tests;

/// <summary>When a test fails, prints a link that opens the test's last steps in the lab.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class LabLinkAttribute : BeforeAfterTestAttribute
{
    private static readonly ConditionalWeakTable<object, TestRecording> Recordings = [];

    /// <summary>The recording of the current test.</summary>
    public static TestRecording Recording => Recordings.GetOrCreateValue(TestContext.Current.Test!);

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (TestContext.Current.TestState is not { Result: TestResult.Failed } state || !Recordings.TryGetValue(test, out var recording))
            return;
        var page = new Uri(Path.Combine(Repository.Root, "artifacts", "lab", "raft-lab.html"));
        var fragment = recording.Finish(methodUnderTest.Name.Replace('_', ' '), state.ExceptionMessages?[0] ?? "");
        TestContext.Current.TestOutputHelper?.WriteLine($"To see this failure, run 'make lab' and open {page.AbsoluteUri}#{fragment}");
    }
}
