// SPDX-License-Identifier: Apache-2.0

namespace Raft.Architecture.Tests;

public sealed class TypeNameTests
{
    /// <summary>Searching for a type by name must yield a single result.</summary>
    [Fact]
    public void Production_types_have_unique_names()
    {
        var duplicates =
            from project in Repository.Projects()
            from file in SourceFile.ReadAll(project.Directory!)
            from type in file.DeclaredTypes
            group $"{Repository.NameOf(project)}.{file.Folder}" by type into places
            where places.Distinct().Count() > 1
            select $"{places.Key}: {string.Join(", ", places.Distinct())}";

        Assert.Empty(duplicates);
    }
}
