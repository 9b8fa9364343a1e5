// SPDX-License-Identifier: Apache-2.0

namespace Raft.Architecture.Tests.Documents;

public sealed class SystemdUnitTests
{
    /// <summary>
    /// <c>Restart=</c> does not apply if a required unit fails or stops. Regression test: the archiver stayed stopped after a late share.
    /// </summary>
    [Fact]
    public void A_service_that_must_keep_running_requires_no_other_unit()
    {
        var restarting = SourceTree.Files("docs/examples", "*.service").Select(unit => File.ReadAllText(unit.FullName))
            .Where(unit => unit.Contains("\nRestart=", StringComparison.Ordinal)).ToList();

        Assert.NotEmpty(restarting);
        Assert.All(restarting, unit => Assert.DoesNotMatch("(?m)^(Requires|RequiresMountsFor|Requisite|BindsTo|PartOf)=", unit));
    }
}
