// SPDX-License-Identifier: Apache-2.0

using System.IO.MemoryMappedFiles;

namespace Raft.Robustness.Tests.Testbed;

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

    /// <summary>Compiles the shared library.</summary>
    public static Task CompileAsync(string library) => Shell.RunAsync(
        $"gcc -shared -fPIC -O2 -Wall -o {library} {System.IO.Path.Combine(AppContext.BaseDirectory, "Testbed", "fault-shim.c")} -ldl");

    public void Dispose()
    {
        _faults.Dispose();
        _file.Dispose();
    }
}
