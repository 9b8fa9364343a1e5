// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol;
using Raft.Storage.Disk;

namespace Raft.Storage;

/// <summary>The file with which periodic compaction continues after a restart. Its loss only delays the next compaction.</summary>
internal static class RevisionAgesFile
{
    public const string Name = "revision-ages";
    private const int Version = 1;

    public static void Write(IDisk disk, ulong directoryId, IReadOnlyList<RevisionAge> ages) =>
        ChecksummedFile.Write(disk, Name, new(Version, directoryId, ages), StateJson.Default.RevisionAgesDocument);

    /// <summary>Returns nothing if the file is unusable, or if it describes data that a restore has replaced.</summary>
    public static IReadOnlyList<RevisionAge> Read(IDisk disk, ulong directoryId)
    {
        try
        {
            var type = StateJson.Default.RevisionAgesDocument;
            var document = ChecksummedFile.Read(disk, Name, Version, type, static document => document.Ages is not null);
            return document.DirectoryId == directoryId ? document.Ages : [];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or NewerDataException)
        {
            return [];
        }
    }

    internal sealed record Document(int Version, ulong DirectoryId, IReadOnlyList<RevisionAge> Ages);
}
