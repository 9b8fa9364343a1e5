// SPDX-License-Identifier: Apache-2.0

namespace Raft.Architecture.Tests;

/// <summary>Verifies that the folders of each project form layers, so that a reader can start with the lowest layer.</summary>
public sealed class FolderDependencyTests
{
    public static TheoryData<string> Projects => [.. SourceTree.AllProjects().Select(SourceTree.NameOf)];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Folders_have_no_dependency_cycles(string name)
    {
        var project = SourceTree.AllProjects().Single(project => SourceTree.NameOf(project) == name);

        var cycle = new FolderGraph(SourceTree.RootNamespaceOf(project), SourceFile.ReadAll(project.Directory!)).FindCycle();

        Assert.True(cycle is null, $"The folders of {name} have a dependency cycle: {cycle}");
    }

    /// <summary>Each of these folders has its own root namespace.</summary>
    [Theory]
    [InlineData("Datastore/KeyValue", "Raft.KeyValue.Tests")]
    [InlineData("Datastore/Node", "Raft.Node.Tests")]
    [InlineData("Datastore/Serving", "Raft.Serving.Tests")]
    [InlineData("Operator/Extensions", "Raft.Operator.Extensions.Tests")]
    [InlineData("Operator/Planning", "Raft.Operator.Planning.Tests")]
    public void Unit_test_folders_have_no_dependency_cycles(string folder, string root) =>
        Assert.Null(new FolderGraph(root, SourceFile.ReadAll(new(Repository.Find($"tests/Unit/{folder}")))).FindCycle());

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

    [Theory]
    [InlineData("using Raft.Sample.Upper.Deep;\nclass Tower;")]
    [InlineData("class Tower(Deep.Cellar cellar);")]
    public void Finds_cycles_between_a_folder_and_its_parent(string parent)
    {
        var graph = new FolderGraph("Raft.Sample",
        [
            new("Upper/Tower.cs", parent),
            new("Upper/Deep/Cellar.cs", "class Cellar(Tower tower);"),
        ]);

        Assert.Equal("Upper -> Upper.Deep (Tower.cs) -> Upper (Cellar.cs)", graph.FindCycle());
    }

    [Fact]
    public void Does_not_mistake_comments_member_access_nested_types_or_other_projects_for_dependencies()
    {
        var graph = new FolderGraph("Raft.Sample",
        [
            new("Program.cs", "using Raft.Sample.Upper;\nclass Program\n{\n    class Nested;\n}"),
            new("Upper/Tower.cs", "using Raft.Sample.Lower;\nclass Tower { Nested _nested; }"),
            new("Lower/Ground.cs", "using Raft.Other.Upper;\n// using Raft.Sample.Upper;\nclass Ground { int X => options.Upper.Tower; }"),
        ]);

        Assert.Null(graph.FindCycle());
    }
}
