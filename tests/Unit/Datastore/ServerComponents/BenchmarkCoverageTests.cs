// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Calls.Rows;
using Raft.Server.Calls.Methods;

namespace Raft.ServerComponents.Tests;

/// <summary>A method that no benchmark times can become slow unnoticed.</summary>
public sealed class BenchmarkCoverageTests
{
    [Fact]
    public void Each_public_method_has_either_a_row_or_a_reason()
    {
        var methods = MethodTable.All.Where(method => method.Access != Access.Peer).Select(method => $"{method.Service}.{method.Name}");
        var timed = CallRows.All.Select(row => row.Method.FullName).Distinct();

        Assert.Equal(methods.Order(StringComparer.Ordinal), timed.Concat(CallRows.Omitted.Keys).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Each_row_has_a_title_of_its_own() => Assert.Distinct(CallRows.All.Select(row => row.GetTitle(CallInput.All[0])));
}
