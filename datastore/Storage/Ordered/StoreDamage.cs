// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Rocks;

namespace Raft.Storage.Ordered;

/// <summary>
/// Records the first checksum error, lasting read error or lost file, whichever operation meets it. A marker file carries the suspicion
/// across a restart, because opening a store reads little of it. Thread-safe.
/// </summary>
public sealed class StoreDamage
{
    internal const string MarkerName = "DAMAGED";

    private readonly TaskCompletionSource<string> _found = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly string _marker;
    private bool _isExamining;

    internal StoreDamage(string storePath) => _marker = Path.Combine(storePath, MarkerName);

    /// <summary>Completes with a description of the damage.</summary>
    public Task<string> Found => _found.Task;

    public bool IsFound => _found.Task.IsCompleted;

    /// <summary>Records damage. Only the first cause is kept.</summary>
    public void Record(string cause)
    {
        if (_found.TrySetResult(cause))
        {
            TryUpdateMarker(() => File.WriteAllText(_marker, cause));
        }
    }

    /// <summary>Creates the exception for a failed operation on the store's own files, and records the damage that it reveals.</summary>
    internal StoreException Report(string failure, RocksException error)
    {
        if (error.IsCorruption)
        {
            Record(error.Message);
        }
        else if (FailedRead.Parse(error.Message) is { } read && !Interlocked.Exchange(ref _isExamining, true))
        {
            _ = ExamineAsync(read, error.Message);
        }

        return new($"{failure}: {error.Message}", error);
    }

    /// <summary>Verifies all files if an earlier process has found damage. A snapshot may have replaced them since.</summary>
    internal void Recheck(RocksDatabase database)
    {
        if (!File.Exists(_marker))
        {
            return;
        }

        try
        {
            database.VerifyChecksums();
            TryUpdateMarker(() => File.Delete(_marker));
        }
        catch (RocksException error)
        {
            _found.TrySetResult(error.Message);
        }
    }

    private async Task ExamineAsync(FailedRead read, string cause)
    {
        if (await read.ShowsDamageAsync(TimeProvider.System).ConfigureAwait(false))
        {
            Record(cause);
        }

        Volatile.Write(ref _isExamining, false);
    }

    private static void TryUpdateMarker(Action update)
    {
        try
        {
            update();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The disk may be failing. Without the marker, the next process finds the damage when it reads that block.
        }
    }
}
