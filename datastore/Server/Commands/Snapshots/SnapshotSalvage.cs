// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Backup;
using Raft.Protocol;
using Raft.Server.Settings;
using Raft.Storage;
using Raft.Storage.Disk;

namespace Raft.Server.Commands.Snapshots;

/// <summary>
/// Turns a data directory into a snapshot file. The file has etcd's format, which every kind of restore accepts, and it contains the raised
/// revision, so that no restore depends on a flag.
/// </summary>
/// <param name="directory">The data directory, which is only read.</param>
/// <param name="file">The file to create, or null for a dry run.</param>
/// <param name="revisionBump">The amount to add to the revision, or null to jump.</param>
internal sealed class SnapshotSalvage(string directory, string? file, long? revisionBump, TextWriter output, TextWriter error)
{
    /// <summary>Holds the copy of the store. It is on the volume of the file, so that the complete file can be moved into place.</summary>
    private readonly string _parent = file is null ? Path.GetTempPath() : Path.GetDirectoryName(Path.GetFullPath(file)) ?? file;

    /// <exception cref="SettingException">The file cannot be created at its path.</exception>
    /// <exception cref="SnapshotException">The directory cannot be salvaged. No file was written.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        CheckPaths();
        DataDirectory.RestrictNewFiles();
        var scratch = Path.Combine(_parent, $"raft-salvage-{Guid.NewGuid():N}");
        try
        {
            using var remains = DirectoryRemains.Open(Path.GetFullPath(directory), Warn);
            Directory.CreateDirectory(scratch);
            using var state = await SalvagedState.CopyStoreAsync(remains, scratch, cancellationToken);
            var summary = SalvagedState.Replay(state, remains, Warn, cancellationToken);
            var result = file is null
                ? "This was a dry run. Salvage the member with the highest term and, among those, the highest index."
                : await WriteAsync(state, Path.Combine(scratch, "snapshot"), file, cancellationToken);
            await output.WriteLineAsync($"{Describe(remains.Identity, summary)}\n{result}");
        }
        catch (Exception cause)
            when (cause is SnapshotException or IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            throw Explain(cause);
        }
        finally
        {
            if (Directory.Exists(scratch))
            {
                Directory.Delete(scratch, recursive: true);
            }
        }
    }

    private void CheckPaths()
    {
        if (Path.Exists(file))
        {
            throw new SettingException($"'{file}' exists, and is never overwritten. Choose another name");
        }

        var remedy = file is null ? "Set TMPDIR to another directory" : "Choose another place for the file";
        if (!Directory.Exists(_parent))
        {
            throw new SettingException($"The directory '{_parent}' does not exist. {remedy}");
        }

        if (Directory.Exists(directory) && Resolve(_parent).StartsWith(Resolve(directory), StringComparison.Ordinal))
        {
            throw new SettingException($"'{_parent}' is within the data directory, which must stay as it is. {remedy}");
        }
    }

    /// <summary>Returns the path of a directory without symbolic links, and with a final separator.</summary>
    private static string Resolve(string path)
    {
        var entry = new DirectoryInfo(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)));
        if (entry.Parent is not { } parent)
        {
            return entry.FullName;
        }

        var resolved = Resolve(parent.FullName);
        return entry.LinkTarget is { } target
            ? Resolve(Path.Combine(resolved, target))
            : resolved + entry.Name + Path.DirectorySeparatorChar;
    }

    private async Task<string> WriteAsync(RestoredState state, string unfinished, string path, CancellationToken cancellationToken)
    {
        long revision;
        await using (var stream = File.Create(unfinished))
        {
            revision = await state.ExportForEtcdAsync(stream, revisionBump, cancellationToken);
            stream.Flush(flushToDisk: true);
        }

        File.Move(unfinished, path, overwrite: false);
        new RealDisk(_parent).SyncDirectory();
        if (revisionBump > 0 && RevisionJump.DescribeShortfall(revision, stored: null, DateTimeOffset.UtcNow) is { } shortfall)
        {
            Warn(shortfall);
        }

        return $"Wrote '{path}' with the keys, leases, users, roles and quotas. Client sessions and alarms are not included.\n"
            + revisionBump switch
            {
                null => $"A cluster that is restored from it starts at revision {revision} or later, without the history.",
                0 => $"The file has revision {revision}, with the history. To keep both, also restore it with --bump-revision=0.",
                _ => $"A cluster that is restored from it starts at revision {revision} or later, without the history. To avoid a jump, "
                    + "restore it with --bump-revision=0.",
            };
    }

    private static string Describe(MemberIdentity? identity, SalvageSummary summary)
    {
        var (stored, committed, reached, hashes) = summary;
        var member = identity is null ? "unknown" : $"{identity.Name} ({identity.MemberId:x}) of cluster {identity.ClusterId:x}";
        var doubt = reached.Revision > committed.Revision
            ? $" The revisions after {committed.Revision} come from entries that may not have been committed."
            : "";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"""
            Member:    {member}
            Store:     revision {stored.Revision}, index {stored.LogIndex}
            Log:       {reached.LogIndex - stored.LogIndex} further entries, {committed.LogIndex - stored.LogIndex} known to be committed
            Reached:   term {reached.Term}, index {reached.LogIndex}
            Revision:  {reached.Revision}
            Keys:      {hashes.Keys}
            Hash:      {hashes.HashKv}
            Writes after revision {reached.Revision} may be lost.{doubt}
            """);
    }

    private SnapshotException Explain(Exception cause)
    {
        var problem = (cause as SnapshotException ?? RestoreErrors.FromStorage(cause))?.Problem ?? SnapshotProblem.Damaged;
        var reason = (cause, problem) switch
        {
            (OperationCanceledException, _) => "The command was interrupted.",
            (UnauthorizedAccessException, _) => $"{cause.Message} Run the command as a user who has that access.",
            (_, SnapshotProblem.InsufficientSpace) => $"'{_parent}' has too little space for a copy of the store"
                + (file is null ? ". Set TMPDIR to a larger volume." : " and the file. Choose a larger volume."),
            (_, SnapshotProblem.VersionTooNew) => "It was written by a newer version of this software. Use that version, or a later one.",
            _ => cause.Message.TrimEnd().TrimEnd('.') + ".",
        };
        return new(problem, $"Cannot salvage '{directory}': {reason} Nothing was changed.", cause);
    }

    private void Warn(string warning) => error.WriteLine($"Warning: {warning}");
}
