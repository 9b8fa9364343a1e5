// SPDX-License-Identifier: Apache-2.0

namespace Raft.Architecture.Tests;

public sealed class TypeNameTests
{
    /// <summary>Searching for a type by name must yield a single result. Entry points and test classes are exempt.</summary>
    [Fact]
    public void Production_types_and_test_helpers_have_unique_names()
    {
        var duplicates =
            from project in SourceTree.AllProjects()
            from file in SourceFile.ReadAll(project.Directory!)
            from type in file.DeclaredTypes
            where type != "Program" && !type.EndsWith("Tests", StringComparison.Ordinal)
            group $"{SourceTree.NameOf(project)}.{file.Folder}" by type into places
            where places.Distinct().Count() > 1
            select $"{places.Key}: {string.Join(", ", places.Distinct())}";

        Assert.Empty(duplicates);
    }

    /// <summary>The files of a partial class share its private state, which hides the owner of that state.</summary>
    [Fact]
    public void No_type_is_split_across_files()
    {
        var split =
            from project in SourceTree.AllProjects()
            from file in SourceFile.ReadAll(project.Directory!)
            from type in file.DeclaredTypes
            group file.Name by $"{SourceTree.NameOf(project)}.{file.Folder}.{type}" into files
            where files.Distinct().Count() > 1
            select $"{files.Key}: {string.Join(", ", files.Distinct())}";

        Assert.Empty(split);
    }
}
