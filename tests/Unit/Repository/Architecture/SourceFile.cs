// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Architecture.Tests;

/// <summary>A C# file in a project.</summary>
/// <param name="path">The project-relative path, with forward slashes.</param>
internal sealed partial class SourceFile(string path, string source)
{
    public string Name { get; } = Path.GetFileName(path);

    /// <summary>The folder in namespace notation, or an empty string for the project root.</summary>
    public string Folder { get; } = Path.GetDirectoryName(path)!.Replace('/', '.');

    /// <summary>The file's node in the dependency graph: its folder, or its own name if it is in the project root.</summary>
    public string Node => Folder.Length > 0 ? Folder : Name;

    /// <summary>The source text without comments.</summary>
    public string Code { get; } = Comment().Replace(source, "");

    /// <summary>The names of the top-level types.</summary>
    public IEnumerable<string> DeclaredTypes => TypeDeclaration().Matches(Code).Select(static type => type.Groups["name"].Value);

    /// <summary>Reads the C# files of a project.</summary>
    public static IReadOnlyList<SourceFile> ReadAll(DirectoryInfo project) =>
    [
        .. SourceTree.Sources(Path.GetRelativePath(SourceTree.Root.FullName, project.FullName)).Select(file =>
            new SourceFile(Path.GetRelativePath(project.FullName, file.FullName).Replace('\\', '/'), File.ReadAllText(file.FullName))),
    ];

    [GeneratedRegex("//.*")]
    private static partial Regex Comment();

    [GeneratedRegex(
        @"^((public|internal|static|sealed|abstract|readonly|partial|ref|unsafe) )*"
        + @"(class|struct|interface|enum|record( struct| class)?|delegate [\w<>?,. ]+?) (?<name>\w+)",
        RegexOptions.Multiline)]
    private static partial Regex TypeDeclaration();
}
