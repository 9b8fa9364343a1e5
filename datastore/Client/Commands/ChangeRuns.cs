// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.V1;
using Kind = Raft.Protocol.V1.KeyChanges.Types.Kind;

namespace Raft.Client.Commands;

/// <summary>A line of the history: similar changes from <c>Changes.Revision</c> to <paramref name="LastRevision"/>.</summary>
public sealed record ChangeLine(KeyChanges Changes, long LastRevision);

/// <summary>Combines changes, which arrive newest first, into runs of the same kind without a pause.</summary>
/// <remarks>
/// Each folder below the prefix has its own runs, so that heartbeats in one neither split nor hide an accident in another. Creations and
/// deletions also continue into the next folder, as those of a whole tree do. Updates do so once many folders change together.
/// </remarks>
/// <param name="prefixLength">The length of the searched prefix, or null to list each change.</param>
internal sealed class ChangeRuns(int? prefixLength, int limit)
{
    private const int PauseMs = 3000;
    private const int UpdatedFoldersMax = 6;

    private readonly List<Run> _runs = [];
    private readonly Dictionary<(Kind, ByteString), Run> _byFolder = [];
    private readonly Dictionary<Kind, List<Run>> _byKind = Enum.GetValues<Kind>().ToDictionary(kind => kind, _ => new List<Run>());
    private KeyChanges? _oldest;
    private bool _hasDropped;

    /// <summary>Whether the limit hides changes.</summary>
    public bool IsCut => _hasDropped || _runs.Sum(static run => run.Lines.Count()) > limit;

    /// <summary>Whether no earlier change can alter the lines.</summary>
    public bool IsComplete => _hasDropped && (prefixLength is null || !_runs.Exists(run => run.Reaches(_oldest!)));

    public IEnumerable<ChangeLine> Lines =>
        _runs.SelectMany(static run => run.Lines).OrderByDescending(static line => line.LastRevision).Take(limit);

    public void Add(KeyChanges change)
    {
        _oldest = change;
        var folder = (change.Kind, FolderOf(change));
        var (similar, separate) = (_byKind[change.Kind], change.Kind == Kind.Update ? UpdatedFoldersMax : 1);
        var run = prefixLength is null ? null
            : _byFolder.GetValueOrDefault(folder) is { } own && own.Reaches(change) ? own
            : similar.TakeLast(separate).Count(other => other.Reaches(change)) == separate ? similar[^1]
            : null;
        if (run is not null)
        {
            run.Add(change);
        }
        else if (_runs.Count < limit)
        {
            _runs.Add(run = new(change));
            similar.Add(run);
        }
        else
        {
            _hasDropped = true;
            return;
        }

        _byFolder[folder] = run;
    }

    private ByteString FolderOf(KeyChanges change)
    {
        var rest = change.Key.Span[Math.Min(prefixLength ?? 0, change.Key.Length)..].TrimStart((byte)'/');
        return ByteString.CopyFrom(rest[..(rest.IndexOf((byte)'/') + 1)]);
    }

    private sealed class Run(KeyChanges newest)
    {
        private readonly List<KeyChanges> _parts = [newest];
        private readonly KeyChanges _sum = newest.Clone();

        public IEnumerable<ChangeLine> Lines => _parts.Count > KeyChanges.ListedMax
            ? [new(_sum, _parts[0].Revision)]
            : _parts.Select(static part => new ChangeLine(part, part.Revision));

        public bool Reaches(KeyChanges earlier) => (_sum.TimeUnixMs, earlier.TimeUnixMs) is (0, 0)
            ? _sum.Revision - earlier.Revision <= 1
            : Math.Abs(_sum.TimeUnixMs - earlier.TimeUnixMs) <= PauseMs;

        public void Add(KeyChanges earlier)
        {
            _sum.Include(earlier);
            if (_parts.Count <= KeyChanges.ListedMax)
                _parts.Add(earlier);
        }
    }
}
