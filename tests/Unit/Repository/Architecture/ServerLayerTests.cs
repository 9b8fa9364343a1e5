// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Architecture.Tests;

/// <summary>Verifies the top-level folders of the server against the table in its README, which lists the highest layer first.</summary>
public sealed partial class ServerLayerTests
{
    private static readonly IReadOnlyList<SourceFile> Files = SourceFile.ReadAll(new(Repository.Find("datastore/Server")));

    private static readonly List<string> Layers =
        [.. LayerRow().Matches(File.ReadAllText(Repository.Find("datastore/Server/README.md"))).Select(static row => row.Groups[1].Value)];

    [Fact]
    public void The_README_lists_each_of_at_most_ten_top_level_folders()
    {
        var folders = Files.Where(static file => file.Folder.Length > 0).Select(static file => TopOf(file.Folder)).Distinct();

        Assert.Equal(folders.Order(), Layers.Order());
        Assert.InRange(Layers.Count, 1, 10);
    }

    [Fact]
    public void A_folder_uses_only_the_layers_below_it() => Assert.Empty(FindUpwardUses(Files, Layers));

    [Fact]
    public void Finds_an_upward_use_between_subfolders_that_form_no_cycle()
    {
        SourceFile[] files =
        [
            new("Upper/Tower.cs", "using Raft.Server.Lower;\nclass Tower;"),
            new("Upper/Deep/Cellar.cs", "class Cellar;"),
            new("Lower/Ground.cs", "class Ground;"),
            new("Lower/Side/Ditch.cs", "using Raft.Server.Upper.Deep;\nclass Ditch;"),
        ];

        Assert.Equal(["Lower.Side -> Upper.Deep (Ditch.cs)"], FindUpwardUses(files, ["Upper", "Lower"]));
    }

    /// <summary>Files in the project root belong to no layer. <see cref="FolderDependencyTests"/> finds the cycles through them.</summary>
    private static IEnumerable<string> FindUpwardUses(IReadOnlyCollection<SourceFile> files, List<string> layers) =>
        from use in new FolderGraph("Raft.Server", files).Uses
        let user = layers.IndexOf(TopOf(use.From))
        let used = layers.IndexOf(TopOf(use.To))
        where used >= 0 && used < user
        select $"{use.From} -> {use.To} ({use.File})";

    private static string TopOf(string folder) => folder.Split('.')[0];

    [GeneratedRegex(@"^\| \[`(\w+)/`\]", RegexOptions.Multiline)]
    private static partial Regex LayerRow();
}
