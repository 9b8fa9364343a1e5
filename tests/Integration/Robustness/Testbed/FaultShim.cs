// SPDX-License-Identifier: Apache-2.0

using System.IO.MemoryMappedFiles;
using Raft.Processes;

namespace Raft.Robustness.Tests.Testbed;

/// <summary>Parts of a data directory.</summary>
[Flags]
internal enum DataFolders : long
{
    None = 0,
    Log = 1,
    Store = 2,
    Staging = 4,
}

/// <summary>Controls the clock and the disk of one member through <c>fault-shim.c</c>.</summary>
internal sealed class FaultShim : IDisposable
{
    private const int Size = 4096;
    private readonly MemoryMappedFile _file;
    private readonly MemoryMappedViewAccessor _faults;

    public FaultShim(string path)
    {
        Path = path;
        _file = MemoryMappedFile.CreateFromFile(path, FileMode.Create, null, Size);
        _faults = _file.CreateViewAccessor();
    }

    public string Path { get; }

    /// <summary>The offset of the member's wall clock from the host clock.</summary>
    public TimeSpan ClockOffset
    {
        set => _faults.Write(0, value.Ticks * 100);
    }

    /// <summary>The delay added to each sync.</summary>
    public TimeSpan SyncDelay
    {
        set => _faults.Write(8, value.Ticks / 10);
    }

    /// <summary>The folders in which syncs report success without doing anything.</summary>
    public DataFolders SkippedSyncs
    {
        set => _faults.Write(16, (long)value);
    }

    /// <summary>Whether a sync is waiting in the trap.</summary>
    public bool IsTrapped => _faults.ReadInt64(32) < 0;

    /// <summary>From the next sync in a folder on, lets some syncs complete, and stops all later ones. The log is not affected.</summary>
    public void SetTrap(DataFolders folder, long completing = 0)
    {
        _faults.Write(32, completing);
        _faults.Write(24, (long)folder);
    }

    /// <summary>Compiles the shared library.</summary>
    public static Task CompileAsync(string library) => Shell.RunAsync(
        $"gcc -shared -fPIC -O2 -Wall -o {library} {System.IO.Path.Combine(AppContext.BaseDirectory, "Testbed", "fault-shim.c")} -ldl");

    public void Dispose()
    {
        _faults.Dispose();
        _file.Dispose();
    }
}
