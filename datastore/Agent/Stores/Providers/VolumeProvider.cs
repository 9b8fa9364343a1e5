// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Stores.Transfers;
using Raft.AgentApi;
using Raft.Storage.Disk;

namespace Raft.Agent.Stores.Providers;

/// <summary>Stores each object as a file. An upload writes and syncs a temporary file in the same directory, and then renames it.</summary>
/// <remarks>File system calls cannot be canceled, so only the deadline of the Job limits the wait for an unresponsive volume.</remarks>
/// <param name="storeFolder">The folder of the store on the volume, if it has one.</param>
internal sealed class VolumeProvider(VolumeSettings settings, string? storeFolder, MountCheck mounts, ILogger logger) : IStoreProvider
{
    private const string UploadSuffix = ".partial";

    // Linux error numbers, which .NET reports as the HResult of an IOException.
    private const int NoSpace = 28;
    private const int ReadOnlyFileSystem = 30;
    private const int QuotaExceeded = 122;

    private readonly string _root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(settings.Path));

    public string Uri => $"file://{_root}";

    public async Task<bool> PutAsync(string key, UploadBody body, bool overwrite, CancellationToken cancellationToken)
    {
        var path = GetPath(key);
        if (!overwrite && File.Exists(path))
        {
            // Sync the directories anyway, because the previous writer may have failed before syncing them.
            SyncParents(path);
            return false;
        }

        var upload = await StartUploadAsync(key, cancellationToken);
        try
        {
            await upload.PutPartAsync(new PartPosition(1, 0, IsLast: true), body, cancellationToken);
            await upload.CommitAsync(cancellationToken);
            return true;
        }
        catch
        {
            await upload.AbortAsync(cancellationToken);
            throw;
        }
    }

    public Task<IMultipartUpload> StartUploadAsync(string key, CancellationToken cancellationToken)
    {
        // An archiver runs for months, so a check at its start would not be enough.
        RequireMount();
        var path = GetPath(key);
        var directory = new RealDisk(Directory.CreateDirectory(Path.GetDirectoryName(path)!).FullName);
        var temporaryName = $"{Guid.NewGuid():N}{UploadSuffix}";

        // Backups contain all keys and password hashes, and other workloads may share the volume, so deny access to other users.
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
        File.Open(directory.Describe(temporaryName), options).Dispose();
        return Task.FromResult<IMultipartUpload>(new Upload(this, directory, temporaryName, path));
    }

    public Task<ObjectDownload> GetAsync(string key, long offset, CancellationToken cancellationToken)
    {
        try
        {
            var file = File.OpenRead(GetPath(key));
            file.Position = offset;
            return Task.FromResult(new ObjectDownload(file, file.Length - offset, $"{File.GetLastWriteTimeUtc(file.SafeFileHandle):O}"));
        }
        catch (IOException exception) when (exception is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ObjectStoreException(StoreFailure.ObjectMissing, "the file does not exist");
        }
    }

    public Task<ListingPage<StoredObject>> ListAsync(ListingQuery query, CancellationToken cancellationToken)
    {
        var objects =
            from file in FindFiles(query.Prefix)
            where file.Extension != UploadSuffix
            select new StoredObject(Path.GetRelativePath(_root, file.FullName), file.Length, file.LastWriteTimeUtc);
        return Task.FromResult(new ListingPage<StoredObject>([.. objects]));
    }

    public Task<ListingPage<UnfinishedUpload>> ListUploadsAsync(ListingQuery query, CancellationToken cancellationToken)
    {
        var uploads =
            from file in FindFiles(query.Prefix)
            where file.Extension == UploadSuffix
            select new UnfinishedUpload(file.LastWriteTimeUtc, _ => RemoveAsync(file.FullName));
        return Task.FromResult(new ListingPage<UnfinishedUpload>([.. uploads]));
    }

    public async Task<DeleteOutcome> DeleteAsync(string key, CancellationToken cancellationToken)
    {
        await RemoveAsync(GetPath(key));
        return DeleteOutcome.Deleted;
    }

    public StoreFailure? Classify(Exception exception) => exception switch
    {
        IOException { HResult: NoSpace or QuotaExceeded } => StoreFailure.Full,
        UnauthorizedAccessException or IOException { HResult: ReadOnlyFileSystem } => StoreFailure.AccessDenied,
        _ => null,
    };

    public void Dispose()
    {
    }

    private void RequireMount()
    {
        if (mounts.FindProblem(_root) is { } problem)
            throw new ObjectStoreException(StoreFailure.Unavailable, problem);
    }

    /// <summary>Rejects symbolic links below the root, which could point to the Secrets of the pod.</summary>
    private string GetPath(string key)
    {
        if (!Directory.Exists(_root))
        {
            RequireMount();
            throw new ObjectStoreException(StoreFailure.BucketMissing, $"the directory {_root} does not exist");
        }

        var path = Path.Join(_root, key);
        return key != "" && GetParents(path).Prepend(path).FirstOrDefault(IsLink) is { } link
            ? throw new ObjectStoreException(StoreFailure.InvalidSettings, $"{link} is a symbolic link; replace it with its target")
            : path;

        static bool IsLink(string entry) => new FileInfo(entry).LinkTarget is not null;
    }

    /// <summary>Returns the directories between a file and the root, starting with the innermost one.</summary>
    private IEnumerable<string> GetParents(string path)
    {
        for (var parent = Path.GetDirectoryName(path); parent?.Length > _root.Length; parent = Path.GetDirectoryName(parent))
            yield return parent;
    }

    private void SyncParents(string path)
    {
        foreach (var directory in GetParents(path).Append(_root))
            new RealDisk(directory).SyncDirectory();
    }

    private List<FileInfo> FindFiles(string prefix)
    {
        var directory = new DirectoryInfo(GetPath(prefix[..(prefix.LastIndexOf('/') + 1)]));
        var top = Path.Join(_root, storeFolder).TrimEnd('/') + "/";
        return new VolumeListing(top, logger).Find(directory, start: $"{_root.TrimEnd('/')}/{prefix}");
    }

    private Task RemoveAsync(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (DirectoryNotFoundException)
        {
            return Task.CompletedTask;
        }

        new RealDisk(Path.GetDirectoryName(path)!).SyncDirectory();
        try
        {
            // Remove empty parent directories. If a concurrent upload has just created one of them, that upload is retried.
            foreach (var directory in GetParents(path))
                Directory.Delete(directory);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The directory is not empty, or it belongs to the administrator of the volume.
        }

        return Task.CompletedTask;
    }

    private sealed class Upload(VolumeProvider store, RealDisk directory, string temporaryName, string path) : IMultipartUpload
    {
        private bool _isRenamed;

        // A failed sync can discard written pages. Because each part is synced, a retry only has to write this part again.
        public Task PutPartAsync(PartPosition part, UploadBody body, CancellationToken cancellationToken)
        {
            using var file = directory.Open(temporaryName);
            file.Write(part.Offset, body.Content.Span);
            file.Sync();
            return Task.CompletedTask;
        }

        public Task CommitAsync(CancellationToken cancellationToken)
        {
            if (!_isRenamed)
                directory.Rename(temporaryName, Path.GetFileName(path));
            _isRenamed = true;
            store.SyncParents(path);
            return Task.CompletedTask;
        }

        public Task AbortAsync(CancellationToken cancellationToken) => store.RemoveAsync(directory.Describe(temporaryName));
    }
}
