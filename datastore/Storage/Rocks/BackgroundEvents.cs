// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Raft.Storage.Rocks;

/// <summary>RocksDB's <c>BackgroundErrorReason</c>, as far as it is of interest.</summary>
internal enum BackgroundJob : uint
{
    Flush = 0,
    Merge = 1,
    FlushWithoutLog = 5,
}

/// <summary>
/// Hears of each failed flush or merge before RocksDB reacts to it. RocksDB resumes by itself only after ENOSPC. After any other error, it
/// rejects all writes until it is opened again, unless that error is dismissed here.
/// </summary>
internal sealed unsafe class BackgroundErrors
{
    /// <summary>Returns whether RocksDB should forget an error. It runs on a thread of RocksDB, and must not throw.</summary>
    public Func<BackgroundJob, RocksException, bool>? Dismisses { get; set; }

    /// <summary>Listens to the database that is opened with these options.</summary>
    public void Attach(nint options)
    {
        var ignore = (nint)(delegate* unmanaged[Cdecl]<void>)&Ignore;
        var listener = NativeRocks.CreateListener(
            GCHandle.ToIntPtr(GCHandle.Alloc(this)), (nint)(delegate* unmanaged[Cdecl]<nint, void>)&Release,
            ignore, ignore, ignore, ignore, ignore, ignore, ignore,
            (nint)(delegate* unmanaged[Cdecl]<nint, BackgroundJob, nint, void>)&Handle, ignore, ignore);
        NativeRocks.AddListener(options, listener); // RocksDB owns it from now on
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Handle(nint state, BackgroundJob job, nint status)
    {
        var text = nint.Zero;
        NativeRocks.GetStatusError(status, ref text);
        var errors = (BackgroundErrors)GCHandle.FromIntPtr(state).Target!;
        if (RocksException.From(text) is { } error && errors.Dismisses?.Invoke(job, error) == true)
        {
            NativeRocks.ResetStatus(status);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Release(nint state) => GCHandle.FromIntPtr(state).Free();

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Ignore()
    {
        // The C API needs a function for every kind of event.
    }
}
