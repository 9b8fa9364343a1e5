// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Disk;

/// <summary>
/// Deletes folders that only take space. NFS and FUSE rename an open file instead of removing it, so its folder cannot be deleted until the
/// file is closed. Do not use this for a deletion on which safety depends.
/// </summary>
internal static class ObsoleteFolder
{
    private const string Suffix = ".obsolete";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    /// <summary>Whether an earlier deletion has left a folder with this name.</summary>
    public static bool IsLeftOver(string name) => name.EndsWith(Suffix, StringComparison.Ordinal);

    /// <summary>Deletes a folder now if it can, and otherwise in the background. Does not throw errors of the file system.</summary>
    public static void Delete(string path)
    {
        if (TryDelete(path))
            return;

        // A later attempt must not hit a new folder with the same name. If even this fails, the next start tries again.
        var aside = IsLeftOver(path) ? path : $"{path}.{Guid.NewGuid():N}{Suffix}";
        if (aside == path || TryRun(() => Directory.Move(path, aside)))
            _ = RetryAsync(aside);
    }

    private static async Task RetryAsync(string path)
    {
        do
        {
            await Task.Delay(RetryDelay).ConfigureAwait(false);
        }
        while (!await Task.Factory.StartNew(
            () => TryDelete(path), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false));
    }

    private static bool TryDelete(string path) => !Directory.Exists(path) || TryRun(() => Directory.Delete(path, recursive: true));

    private static bool TryRun(Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
