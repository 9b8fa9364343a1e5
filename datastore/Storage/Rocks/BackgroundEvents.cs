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

/// <summary>Hears of flushes and merges. The handlers run on a thread of RocksDB, and must not throw.</summary>
internal sealed unsafe class BackgroundEvents
{
    /// <summary>
    /// Returns whether RocksDB should forget the error of a job. RocksDB resumes by itself only after ENOSPC. After any other error, it
    /// rejects all writes until it is opened again.
    /// </summary>
    public Func<BackgroundJob, RocksException, bool>? Dismisses { get; set; }

    /// <summary>Gets the path of each file that a merge has read, before RocksDB deletes it. The merge may have failed.</summary>
    public Action<string>? Merged { get; set; }

    /// <summary>Listens to the database that is opened with these options.</summary>
    public void Attach(nint options)
    {
        var ignore = (nint)(delegate* unmanaged[Cdecl]<void>)&Ignore;
        var listener = NativeRocks.CreateListener(
            GCHandle.ToIntPtr(GCHandle.Alloc(this)), (nint)(delegate* unmanaged[Cdecl]<nint, void>)&Release,
            ignore, ignore, ignore, (nint)(delegate* unmanaged[Cdecl]<nint, nint, nint, void>)&HandleMerge, ignore, ignore, ignore,
            (nint)(delegate* unmanaged[Cdecl]<nint, BackgroundJob, nint, void>)&HandleError, ignore, ignore);
        NativeRocks.AddListener(options, listener); // RocksDB owns it from now on
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void HandleMerge(nint state, nint database, nint merge)
    {
        if (((BackgroundEvents)GCHandle.FromIntPtr(state).Target!).Merged is not { } merged)
        {
            return;
        }

        // A file that has only moved to another level is an output too.
        var inputs = Enumerable.Range(0, (int)NativeRocks.CountMergeInputs(merge))
            .Select(index => Marshal.PtrToStringUTF8(NativeRocks.GetMergeInput(merge, (nuint)index, out var bytes), (int)bytes));
        var outputs = Enumerable.Range(0, (int)NativeRocks.CountMergeOutputs(merge))
            .Select(index => Marshal.PtrToStringUTF8(NativeRocks.GetMergeOutput(merge, (nuint)index, out var bytes), (int)bytes));
        foreach (var path in inputs.Except(outputs))
        {
            merged(path);
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void HandleError(nint state, BackgroundJob job, nint status)
    {
        var text = nint.Zero;
        NativeRocks.GetStatusError(status, ref text);
        var events = (BackgroundEvents)GCHandle.FromIntPtr(state).Target!;
        if (RocksException.From(text) is { } error && events.Dismisses?.Invoke(job, error) == true)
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
