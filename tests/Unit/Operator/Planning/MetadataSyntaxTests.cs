// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Tests;

public sealed class MetadataSyntaxTests
{
    [Fact]
    public void Only_an_annotation_may_have_capitals_in_its_prefix()
    {
        Assert.Null(MetadataSyntax.CheckAnnotation("Example.com/Team"));
        Assert.NotNull(MetadataSyntax.CheckLabel("Example.com/Team", ""));
    }
}
