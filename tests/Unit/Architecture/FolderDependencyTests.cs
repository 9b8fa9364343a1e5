// SPDX-License-Identifier: Apache-2.0

namespace Raft.Architecture.Tests;

/// <summary>The folders of each project form layers, so that a reader can start with the lowest one.</summary>
public sealed class FolderDependencyTests
{
    public static TheoryData<string> Projects => [.. Repository.Projects().Select(Repository.NameOf)];

    public static TheoryData<string> TestProjects => [.. Repository.TestProjects().Select(Repository.NameOf)];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Folders_have_no_dependency_cycles(string name)
    {
        var project = Repository.Projects().Single(project => Repository.NameOf(project) == name);

        AssertHasNoCycle(project, SourceFile.ReadAll(project.Directory!));
    }

    /// <summary>Root files are exempt, because in a test project they often include both the entry point and the fixtures.</summary>
    [Theory]
    [MemberData(nameof(TestProjects))]
    public void Test_folders_have_no_dependency_cycles_except_through_root_files(string name)
    {
        var project = Repository.TestProjects().Single(project => Repository.NameOf(project) == name);

        AssertHasNoCycle(project, [.. SourceFile.ReadAll(project.Directory!).Where(static file => file.Folder.Length > 0)]);
    }

    [Theory]
    [InlineData("using Raft.Sample.Upper;")]
    [InlineData("using Raft.Sample.Upper.Deep;")]
    [InlineData("using static Raft.Sample.Upper.Tower;")]
    [InlineData("using Alias = Raft.Sample.Upper.Tower;")]
    [InlineData("class User(Upper.Tower tower);")]
    [InlineData("class User(Raft.Sample.Upper.Tower tower);")]
    public void Finds_cycles_in_using_directives_and_qualified_names(string dependency)
    {
        var graph = new FolderGraph("Raft.Sample",
        [
            new("Upper/Tower.cs", "using Raft.Sample.Lower;\nclass Tower;"),
            new("Upper/Deep/Cellar.cs", "using Raft.Sample.Lower;\nrecord Cellar;"),
            new("Lower/Ground.cs", dependency + "\nclass Ground;"),
        ]);

        Assert.StartsWith("Lower -> Upper", graph.FindCycle(), StringComparison.Ordinal);
    }

    [Fact]
    public void Finds_cycles_through_files_in_the_root_folder()
    {
        var graph = new FolderGraph("Raft.Sample",
        [
            new("Program.cs", "using Raft.Sample.Upper;\nclass Program { Tower _tower; }"),
            new("Bridge.cs", "using Raft.Sample.Upper;\nclass Bridge { Tower _tower; }"),
            new("Upper/Tower.cs", "class Tower { Bridge _bridge; }"),
        ]);

        Assert.Equal("Upper -> Bridge.cs (Tower.cs) -> Upper (Bridge.cs)", graph.FindCycle());
    }

    [Fact]
    public void Ignores_comments_members_nested_types_and_other_projects()
    {
        var graph = new FolderGraph("Raft.Sample",
        [
            new("Program.cs", "using Raft.Sample.Upper;\nclass Program\n{\n    class Nested;\n}"),
            new("Upper/Tower.cs", "using Raft.Sample.Lower;\nclass Tower { Nested _nested; }"),
            new("Lower/Ground.cs", "using Raft.Other.Upper;\n// using Raft.Sample.Upper;\nclass Ground { int X => options.Upper.Tower; }"),
        ]);

        Assert.Null(graph.FindCycle());
    }

    private static void AssertHasNoCycle(FileInfo project, IReadOnlyCollection<SourceFile> files)
    {
        var cycle = new FolderGraph(Repository.RootNamespaceOf(project), files).FindCycle();

        Assert.True(cycle is null, $"The folders of {Repository.NameOf(project)} have a dependency cycle: {cycle}");
    }
}
