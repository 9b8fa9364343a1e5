// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Disk;

namespace Raft.Storage;

/// <summary>
/// New contents for a data directory. They are prepared in a subdirectory, because the data directory may be a mount point, which cannot be
/// renamed. Disposing a replacement deletes it unless it has been committed.
/// </summary>
/// <remarks>
/// Writing the identity file into the subdirectory commits the replacement, and this file is moved last. After a crash, a subdirectory
/// with the file is therefore installed, and one without it is deleted.
/// </remarks>
public sealed class DirectoryReplacement : IDisposable
{
    internal const string Name = "restoring";

    private readonly string _root;
    private readonly MemberIdentity _identity;

    internal DirectoryReplacement(string root, MemberIdentity identity)
    {
        (_root, _identity) = (root, identity);
        if (IsCommitted(root))
        {
            throw new IOException($"The data in '{Location}' has not been installed yet. Restart the member.");
        }

        DeleteUnlessCommitted(root);
    }

    /// <summary>The directory in which the caller creates the store, with the same layout as in a data directory.</summary>
    public string Location => Path.Combine(_root, Name);

    /// <summary>Removes the former store, or an unfinished new one. The next replacement removes what this leaves.</summary>
    public void Dispose()
    {
        if (!IsCommitted(_root))
        {
            ObsoleteFolder.Delete(Location);
        }
    }

    internal void Commit()
    {
        NativeFile.Calls.SyncDirectory(Location);
        NativeFile.Calls.SyncDirectory(_root);
        IdentityFile.Write(new RealDisk(Location), _identity);
    }

    /// <summary>Moves a committed replacement into place. Resumes where an interrupted call left off.</summary>
    internal static void InstallIfCommitted(string root)
    {
        if (!IsCommitted(root))
        {
            return;
        }

        var location = Path.Combine(root, Name);
        foreach (var name in new[] { DataDirectory.LogName, DataDirectory.StoreName })
        {
            var (source, target) = (Path.Combine(location, name), Path.Combine(root, name));
            if (!Directory.Exists(source))
            {
                continue;
            }

            if (Directory.Exists(target))
            {
                Directory.Move(target, source + ".replaced");
            }

            Directory.Move(source, target);
        }

        File.Delete(Path.Combine(root, PeersFile.Name));
        File.Delete(Path.Combine(root, DataDirectory.InitializingName));
        Sync();
        File.Move(Path.Combine(location, IdentityFile.Name), Path.Combine(root, IdentityFile.Name), overwrite: true);
        Sync();

        void Sync()
        {
            NativeFile.Calls.SyncDirectory(root);
            NativeFile.Calls.SyncDirectory(location);
        }
    }

    internal static void DeleteUnlessCommitted(string root)
    {
        var location = Path.Combine(root, Name);
        if (Directory.Exists(location) && !IsCommitted(root))
        {
            Directory.Delete(location, recursive: true);
        }
    }

    private static bool IsCommitted(string root) => File.Exists(Path.Combine(root, Name, IdentityFile.Name));
}
