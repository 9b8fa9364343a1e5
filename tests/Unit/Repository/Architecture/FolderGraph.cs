// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Architecture.Tests;

/// <summary>
/// The dependencies between the folders of a project, read from the using directives and type names in its files. Each file in the project
/// root is a separate node, because some root files depend on the folders while the folders depend on other root files.
/// </summary>
internal sealed partial class FolderGraph
{
    /// <summary>Maps each node to its dependencies, and each dependency to a file that introduces it.</summary>
    private readonly SortedDictionary<string, SortedDictionary<string, string>> _uses = new(StringComparer.Ordinal);

    private readonly SortedSet<string> _folders;

    /// <param name="rootNamespace">The namespace of the project.</param>
    /// <param name="files">The source files with their project-relative paths.</param>
    public FolderGraph(string rootNamespace, IReadOnlyCollection<SourceFile> files)
    {
        _folders = new(files.Select(static file => file.Folder).Where(static folder => folder.Length > 0), StringComparer.Ordinal);
        var nodesByName = (
            from file in files
            from type in file.DeclaredTypes
            select (Name: $"{NamespaceOf(file)}.{type}", file.Node)).ToLookup(static type => type.Name, static type => type.Node);
        foreach (var file in files)
        {
            var imported = _folders.Where(folder => file.Code.Contains($"using {rootNamespace}.{folder};", StringComparison.Ordinal));
            var named = PossibleTypeNames(file.Code, NamespaceOf(file)).SelectMany(name => nodesByName[name]);
            foreach (var used in imported.Concat(named).Where(used => used != file.Node))
            {
                _uses.TryAdd(file.Node, new(StringComparer.Ordinal));
                _uses[file.Node].TryAdd(used, file.Name);
            }
        }

        string NamespaceOf(SourceFile file) => $"{rootNamespace}.{file.Folder}".TrimEnd('.');
    }

    /// <summary>All direct dependencies, each with a file that introduces it.</summary>
    public IEnumerable<(string From, string To, string File)> Uses =>
        _uses.SelectMany(static from => from.Value.Select(to => (from.Key, to.Key, to.Value)));

    /// <summary>
    /// Finds the first folder that is part of a cycle and describes its shortest cycle. Returns null if no folder is part of a cycle. Files
    /// in the same folder may depend on each other.
    /// </summary>
    public string? FindCycle() => _folders.Select(FindCycle).FirstOrDefault(static cycle => cycle is not null);

    /// <summary>
    /// Returns the full names of all types that the code may refer to without a using directive. C# looks up a name in every enclosing
    /// namespace, so a nested folder can use the types of its parents.
    /// </summary>
    private static IEnumerable<string> PossibleTypeNames(string code, string ownNamespace)
    {
        string[] scopes = ["", .. Prefixes(ownNamespace).Select(static scope => scope + ".")];
        return DottedName().Matches(code).SelectMany(static name => Prefixes(name.Value)).Distinct()
            .SelectMany(name => scopes.Select(scope => scope + name));
    }

    /// <summary>Returns <c>A</c>, <c>A.B</c> and <c>A.B.C</c> for <c>A.B.C</c>.</summary>
    private static IEnumerable<string> Prefixes(string name)
    {
        var parts = name.Split('.');
        return Enumerable.Range(1, parts.Length).Select(count => string.Join('.', parts[..count]));
    }

    [GeneratedRegex(@"(?<![\w.])[A-Z]\w*(\.\w+)*")]
    private static partial Regex DottedName();

    private string? FindCycle(string start)
    {
        var paths = new Queue<(string Node, string Path)>([(start, start)]);
        var visited = new HashSet<string>();
        while (paths.TryDequeue(out var current))
        {
            foreach (var (used, file) in _uses.GetValueOrDefault(current.Node) ?? [])
            {
                var path = $"{current.Path} -> {used} ({file})";
                if (used == start)
                    return path;
                if (visited.Add(used))
                    paths.Enqueue((used, path));
            }
        }

        return null;
    }
}
