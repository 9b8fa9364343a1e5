// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Disk;

namespace Raft.Storage;

/// <summary>The file that maps each peer's member ID to its data directory ID. It is created on first contact with a peer.</summary>
internal static class PeersFile
{
    public const string Name = "peers";
    private const int Version = 1;

    public static void Write(IDisk disk, IReadOnlyDictionary<ulong, ulong> directories) =>
        ChecksummedFile.Write(disk, Name, new(Version, directories), StateJson.Default.PeersDocument);

    /// <exception cref="DataDirectoryException">The file is damaged.</exception>
    public static IReadOnlyDictionary<ulong, ulong> Read(IDisk disk) =>
        ChecksummedFile.Read(disk, Name, Version, StateJson.Default.PeersDocument, static document => document.Directories is not null)
            .Directories;

    internal sealed record Document(int Version, IReadOnlyDictionary<ulong, ulong> Directories);
}
