// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Plugin.Commands;

namespace Raft.Operator.Host.Tests;

public sealed class CopiedAccessTextTests
{
    [Theory]
    [InlineData("app:1f2e", "app:1f2e")]
    [InlineData("a $(b) 'c'", @"'a $(b) '\''c'\'''")]
    [InlineData("--help", "-- '--help'")]
    public void A_name_stays_one_argument_of_the_printed_command(string name, string argument) => Assert.EndsWith(
        $"kubectl raft ctl -n space store -- user delete {argument}", CopiedAccessText.Describe("space", "store", [name], null).Last());
}
