// SPDX-License-Identifier: Apache-2.0

using System.Xml.Linq;

namespace Raft.Architecture.Tests;

/// <summary>
/// Verifies the dependencies between the production projects. <c>docs/explanation/architecture.md</c> shows them as a diagram.
/// </summary>
public sealed class ProjectDependencyTests
{
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["Raft.Protocol"] = [],
        ["Raft.Client"] = ["Raft.Protocol"],
        ["Raft.Consensus"] = [],
        ["Raft.KeyValue"] = ["Raft.Protocol"],
        ["Raft.Serving"] = ["Raft.KeyValue"],
        ["Raft.Node"] = ["Raft.Consensus", "Raft.Serving"],
        ["Raft.Metrics"] = [],
        ["Raft.Storage"] = ["Raft.Metrics", "Raft.Node"],
        ["Raft.Transport"] = ["Raft.Metrics", "Raft.Node", "Raft.Client"],
        ["Raft.Backup"] = ["Raft.Node", "Raft.Storage"],
        ["Raft.Server"] = ["Raft.Backup", "Raft.Client", "Raft.Metrics", "Raft.Node", "Raft.Storage", "Raft.Transport", "Raft.Protocol"],
        ["Raft.AgentApi"] = [],
        ["Raft.Agent"] = ["Raft.AgentApi", "Raft.Backup", "Raft.Client"],
        ["Raft.Operator.KubeOps"] = [],
        ["Raft.Operator.Extensions"] = ["Raft.Operator.KubeOps", "Raft.Metrics"],
        ["Raft.Operator.Api"] = ["Raft.Operator.KubeOps"],
        ["Raft.Operator.Planning"] = ["Raft.Operator.Api", "Raft.AgentApi", "Raft.Consensus"],
        ["Raft.Operator.Effects"] = ["Raft.Operator.Planning", "Raft.Operator.Extensions", "Raft.Client"],
        ["Raft.Operator.Plugin"] = ["Raft.Operator.Effects"],
        ["Raft.Operator.Host"] = ["Raft.Operator.Effects", "Raft.Operator.Planning", "Raft.Operator.Api", "Raft.Operator.Extensions"],
    };

    [Fact]
    public void Projects_reference_only_the_allowed_projects()
    {
        var actual = SourceTree.Projects().ToDictionary(
            SourceTree.NameOf, project => SourceTree.References(project, "ProjectReference").Order().ToArray());

        Assert.Equal(Allowed.Keys.Order(), actual.Keys.Order());
        foreach (var (project, references) in Allowed)
        {
            Assert.True(
                references.Order().SequenceEqual(actual[project]),
                $"{project} references {string.Join(", ", actual[project])}; expected {string.Join(", ", references)}");
        }
    }

    /// <summary>
    /// With <c>-p:UseKubeOpsPackage=true</c>, no operator assembly contains or references the KubeOps substitute. The substitute's own
    /// tests are the only exception.
    /// </summary>
    [Fact]
    public void UseKubeOpsPackage_switches_from_the_substitute_to_the_published_package()
    {
        var users = SourceTree.Files(".", "*.csproj")
            .Where(project => SourceTree.References(project, "ProjectReference").Contains("Raft.Operator.KubeOps"))
            .ToDictionary(SourceTree.NameOf, project => XDocument.Load(project.FullName));
        Assert.True(users.Remove("Raft.Operator.KubeOps.Tests"));

        foreach (var project in users.Values)
        {
            var substitute = Find(project, "ProjectReference", "../KubeOps/Raft.Operator.KubeOps.csproj");
            var published = Find(project, "PackageReference", "KubeOps.Operator");
            Assert.Equal("'$(UseKubeOpsPackage)' != 'true'", substitute);
            Assert.Equal("'$(UseKubeOpsPackage)' == 'true'", published);
        }

        static string? Find(XDocument project, string element, string name) => (string?)project.Descendants(element)
            .Single(reference => (string?)reference.Attribute("Include") == name).Attribute("Condition");
    }

    [Theory]
    [InlineData("Raft.Consensus")]
    [InlineData("Raft.KeyValue")]
    [InlineData("Raft.Serving")]
    [InlineData("Raft.Node")]
    public void Core_projects_do_not_reference_packages(string name)
    {
        var project = SourceTree.Projects().Single(project => SourceTree.NameOf(project) == name);

        Assert.Empty(SourceTree.References(project, "PackageReference"));
    }
}
