// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Raft.Server.Limits;
using Raft.Server.Settings;

namespace Raft.ReferencePages.Tests;

/// <summary>Verifies that the manual prints the table of limits. <c>make docs-update</c> rewrites it.</summary>
public sealed partial class LimitsPageTests
{
    [Fact]
    public void The_table_of_limits_is_up_to_date()
    {
        var (options, _) = OptionsReader.Read(["--memory-limit=1GiB"], static _ => null, TextWriter.Null);
        var table = new LimitTable(options!, new DescriptorLimits(Total: 524_288), cores: 2, []);

        new ReferencePage("limits.md").Verify(
            from limit in table.All
            let capacity = limit == table.WriteRate ? "the quota's" : LimitLog.Format(limit.Capacity, limit.Unit)
            select (limit.Name, new[] { limit.Protects, capacity, Describe(limit.Sharing), limit.Outcome, AsMarkdown(limit.Remedy) }));
    }

    private static string Describe(Sharing sharing) => sharing switch
    {
        Sharing.None => "all",
        Sharing.PerCall => "all, for each call",
        Sharing.LargestHolders => "nearly all; the largest holders are refused first",
        Sharing.UserTurns => "users take turns",
        Sharing.AddressTurns => "addresses take turns",
        Sharing.TenantPlaces => "all, until another tenant needs a place",
        Sharing.AddressPlaces => "all, until another address needs a place",
        Sharing.ThreeQuarters => "three quarters",
        _ => throw new ArgumentOutOfRangeException(nameof(sharing)),
    };

    private static string AsMarkdown(string text) => Identifier().Replace(text, "`$0`");

    [GeneratedRegex("--[a-z-]+|prev_kv")]
    private static partial Regex Identifier();
}
