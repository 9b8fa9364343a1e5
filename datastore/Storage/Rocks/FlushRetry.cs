// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Disk;

namespace Raft.Storage.Rocks;

/// <summary>
/// Does for an exceeded file system quota what RocksDB does for a full volume: after a flush has failed, it rejects writes and repeats that
/// flush until it succeeds. The data stays in the write buffers meanwhile. Thread-safe.
/// </summary>
/// <param name="getProperty">Returns a property of the database, summed over its families.</param>
/// <param name="startFlush">Starts a flush, without taking a lock that a caller who waits for a flush may hold.</param>
/// <param name="limitBuffers">Restores or lifts the limit on the number of write buffers.</param>
internal sealed class FlushRetry(Func<string, long> getProperty, Action startFlush, Action<bool> limitBuffers)
{
    private readonly Lock _state = new();
    private volatile string? _failure;
    private volatile bool _isStopped;
    private Thread? _thread;

    public bool IsActive => _failure is not null;

    /// <exception cref="RocksException">A flush waits for space. The operation can be repeated later.</exception>
    public void ThrowIfActive()
    {
        if (_failure is { } failure)
        {
            throw new RocksException(failure) { HResult = SpaceWait.QuotaExceeded };
        }
    }

    /// <summary>Takes over a failed flush. Returns false if it cannot be repeated, so that the error must stop the database.</summary>
    public bool TryStart(RocksException error, SpaceWait wait)
    {
        lock (_state)
        {
            if (_isStopped || wait.HasEnded)
            {
                return false;
            }

            var wasActive = IsActive;
            _failure = error.Message;
            if (!wasActive)
            {
                _thread = new(() => Run(error, wait)) { Name = "flush retry", IsBackground = true };
                _thread.Start();
            }

            return true;
        }
    }

    /// <summary>Call this before closing the database.</summary>
    public void Stop()
    {
        lock (_state)
        {
            _isStopped = true;
        }

        _thread?.Join();
    }

    private void Run(RocksException error, SpaceWait wait)
    {
        try
        {
            // At the limit, RocksDB stalls a write that is in progress, and starts no further flush. New writes are rejected anyway.
            limitBuffers(false);
            do
            {
                wait.Pause(error);
                if (getProperty("rocksdb.num-running-flushes") == 0)
                {
                    startFlush();
                }
            }
            while (!TryFinish());
        }
        catch (RocksException)
        {
            // Another error has stopped the database, which now reports it to each caller.
            _failure = null;
        }
    }

    private bool TryFinish()
    {
        lock (_state)
        {
            if (_isStopped)
            {
                _failure = null;
            }
            else if (getProperty("rocksdb.num-immutable-mem-table") == 0)
            {
                limitBuffers(true);
                _failure = null;
            }

            return !IsActive;
        }
    }
}
