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
        var nodes = files.GroupBy(static file => file.Node).ToDictionary(
            static node => node.Key,
            node => References(rootNamespace, node.First().Folder, [.. node.SelectMany(static file => file.DeclaredTypes)]));
        foreach (var file in files)
        {
            foreach (var (used, references) in nodes)
            {
                if (used != file.Node && references.IsMatch(file.Code))
                {
                    _uses.TryAdd(file.Node, new(StringComparer.Ordinal));
                    _uses[file.Node].TryAdd(used, file.Name);
                }
            }
        }
    }

    /// <summary>
    /// Finds the first folder that is part of a cycle and describes its shortest cycle. Returns null if no folder is part of a cycle. Files
    /// in the same folder may depend on each other.
    /// </summary>
    public string? FindCycle() => _folders.Select(FindCycle).FirstOrDefault(static cycle => cycle is not null);

    /// <summary>Returns a regex that matches references to a node's types.</summary>
    private static Regex References(string rootNamespace, string folder, IReadOnlyCollection<string> types)
    {
        var root = Regex.Escape(rootNamespace);
        var anyType = $"({string.Join('|', types.DefaultIfEmpty("(?!)"))})";
        if (folder.Length == 0)
            return new($@"(?<![\w.])({root}\.)?{anyType}\b");
        var name = Regex.Escape(folder);
        return new($@"\busing (static )?(\w+ = )?{root}\.{name}(\.{anyType}\b[\w.]*)?;|(?<![\w.])({root}\.)?{name}\.{anyType}\b");
    }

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
