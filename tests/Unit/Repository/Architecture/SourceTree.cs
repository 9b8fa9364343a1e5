// SPDX-License-Identifier: Apache-2.0

using System.Xml.Linq;

namespace Raft.Architecture.Tests;

/// <summary>The source tree that the tests examine. It is found by walking up from the test binary to <c>Raft.sln</c>.</summary>
internal static class SourceTree
{
    /// <summary>Directories that contain build or test output.</summary>
    private static readonly HashSet<string> GeneratedFolders =
        ["bin", "obj", "artifacts", "TestResults", "BenchmarkDotNet.Artifacts", ".git", ".run", ".vs"];

    public static DirectoryInfo Root { get; } = new(Repository.Root);

    /// <summary>The production projects: <c>datastore/*</c> and <c>operator/*</c>, without the simulation.</summary>
    public static IEnumerable<FileInfo> Projects() =>
        AllProjects().Where(project => PathOf(project).Split('/') is not (["tests", ..] or ["datastore", "Simulation", ..]));

    public static IEnumerable<FileInfo> AllProjects() =>
        new[] { "datastore", "operator", "tests" }.SelectMany(folder => Files(folder, "*.csproj"));

    /// <summary>Returns the C# files under a directory.</summary>
    public static IEnumerable<FileInfo> Sources(string folder) => Files(folder, "*.cs");

    /// <summary>
    /// Returns the matching files under a directory, excluding generated files. The directory is relative to the repository root.
    /// </summary>
    public static IEnumerable<FileInfo> Files(string folder, string pattern) =>
        Files(new DirectoryInfo(Path.Combine(Root.FullName, folder)), pattern);

    public static string PathOf(FileInfo file) => Path.GetRelativePath(Root.FullName, file.FullName).Replace('\\', '/');

    /// <summary>Returns the names in a project's <c>ProjectReference</c> or <c>PackageReference</c> elements.</summary>
    public static IReadOnlyList<string> References(FileInfo project, string element) =>
        [.. XDocument.Load(project.FullName).Descendants(element)
            .Select(reference => (string?)reference.Attribute("Include"))
            .OfType<string>()
            .Select(name => element == "ProjectReference" ? Path.GetFileNameWithoutExtension(name.Replace('\\', '/')) : name)];

    public static string NameOf(FileInfo project) => Path.GetFileNameWithoutExtension(project.Name);

    public static string RootNamespaceOf(FileInfo project) =>
        XDocument.Load(project.FullName).Descendants("RootNamespace").SingleOrDefault()?.Value ?? NameOf(project);

    private static IEnumerable<FileInfo> Files(DirectoryInfo folder, string pattern) => folder.EnumerateFiles(pattern).Concat(
        folder.EnumerateDirectories().Where(inner => !GeneratedFolders.Contains(inner.Name)).SelectMany(inner => Files(inner, pattern)));
}
