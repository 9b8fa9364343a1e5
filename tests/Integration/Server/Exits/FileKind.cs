// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Server.Tests.Exits;

/// <summary>A kind of entry in a data directory.</summary>
/// <param name="Pattern">Matches the relative path. The path of a directory ends with a slash.</param>
/// <param name="IsNeeded">Whether losing it may cost the member its data.</param>
internal sealed record FileKind(string Name, string Pattern, bool IsNeeded)
{
    private const string Segment = @"log/[0-9a-f]{16}\.(log|wal)";
    private const string Database = "store/generation-[0-9a-f]+/";

    public static IReadOnlyList<FileKind> All { get; } =
    [
        new("identity", "identity", IsNeeded: true),
        new("peers", "peers", IsNeeded: true),
        new("revision ages", "revision-ages", IsNeeded: false),
        new("lock", "lock", IsNeeded: false),
        new("staging directory", "staging/", IsNeeded: false),
        new("log directory", "log/", IsNeeded: true),
        new("earlier segment", Segment, IsNeeded: true) { Select = static paths => paths.SkipLast(1) },
        new("last segment", Segment, IsNeeded: true) { Select = static paths => paths.TakeLast(1) },
        new("mark of the last segment", "log/last-[0-9a-f]{16}", IsNeeded: false),
        new("spare segment", @"log/.*\.spare", IsNeeded: false),
        new("prepared segment", @"log/prepared\.tmp", IsNeeded: false),
        new("store directory", "store/", IsNeeded: true),
        new("store pointer", "store/CURRENT", IsNeeded: true),
        new("database directory", Database, IsNeeded: true),
        new("manifest pointer", Database + "CURRENT", IsNeeded: true),
        new("manifest", Database + @"MANIFEST-\d+", IsNeeded: true),
        new("table", Database + @"\d+\.sst", IsNeeded: true),
        new("database log", Database + @"\d+\.log", IsNeeded: false),
        new("database options", Database + @"OPTIONS-\d+", IsNeeded: false),
        new("database identity", Database + "IDENTITY", IsNeeded: false),
        new("database lock", Database + "LOCK", IsNeeded: false),
        new("database messages", Database + @"LOG(\.old\.\d+)?", IsNeeded: false),
    ];

    public bool IsDirectory => Pattern.EndsWith('/');

    private Func<IEnumerable<string>, IEnumerable<string>> Select { get; init; } = static paths => paths;

    /// <summary>Returns the relative paths of the entries that belong to no kind.</summary>
    public static IEnumerable<string> FindUnknown(string directory) =>
        List(directory).Where(path => !All.Any(kind => kind.Matches(path)));

    /// <summary>Returns the full paths of the entries of this kind.</summary>
    public string[] Find(string directory) =>
        [.. Select(List(directory).Where(Matches)).Select(path => Path.Combine(directory, path.TrimEnd('/')))];

    private static IEnumerable<string> List(string directory) => new DirectoryInfo(directory)
        .EnumerateFileSystemInfos("*", SearchOption.AllDirectories)
        .Select(entry => Path.GetRelativePath(directory, entry.FullName) + (entry is DirectoryInfo ? "/" : ""))
        .Order(StringComparer.Ordinal);

    private bool Matches(string path) => Regex.IsMatch(path, $"^{Pattern}$");
}
