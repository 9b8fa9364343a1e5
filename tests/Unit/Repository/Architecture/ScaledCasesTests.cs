// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Architecture.Tests;

public sealed partial class ScaledCasesTests
{
    /// <summary>Without the trait, <c>.ci/run</c> would run such a test only with the few cases of <c>make test</c>.</summary>
    [Fact]
    public void A_short_test_that_scales_its_cases_has_the_trait()
    {
        var unmarked =
            from file in ((string[])["tests/Unit", "tests/Simulation", "tests/Integration/Fuzzing"]).SelectMany(SourceTree.Sources)
            let path = SourceTree.PathOf(file)
            let text = File.ReadAllText(Repository.Find(path))
            where Scaling().IsMatch(text) && !text.Contains("\n[Trait(\"Cases\", \"scaled\")]\n", StringComparison.Ordinal)
            select path;

        Assert.Empty(unmarked);
    }

    [GeneratedRegex(@"RandomCases\.(Scale|IsQuickRun)")]
    private static partial Regex Scaling();
}
