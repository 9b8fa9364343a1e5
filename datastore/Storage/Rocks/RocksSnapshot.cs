// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Rocks;

/// <summary>An immutable view of the database. Dispose it before the database.</summary>
internal sealed class RocksSnapshot : IDisposable
{
    private readonly nint _database;

    public RocksSnapshot(nint database)
    {
        _database = database;
        Handle = NativeRocks.CreateSnapshot(database);
        (Options, UncachedOptions) = (CreateOptions(), CreateOptions());
        NativeRocks.SetFillCache(UncachedOptions, 0);
    }

    public nint Handle { get; }

    /// <summary>Options for reads from this snapshot.</summary>
    public nint Options { get; }

    /// <summary>Options for reads that add nothing to the cache.</summary>
    public nint UncachedOptions { get; }

    public void Dispose()
    {
        NativeRocks.DestroyReadOptions(Options);
        NativeRocks.DestroyReadOptions(UncachedOptions);
        NativeRocks.ReleaseSnapshot(_database, Handle);
    }

    private nint CreateOptions()
    {
        var options = NativeRocks.CreateReadOptions();
        NativeRocks.SetSnapshot(options, Handle);
        return options;
    }
}
