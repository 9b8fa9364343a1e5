// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using System.Runtime.Versioning;

/// <summary>Runs inside a server, and makes a thread fail on SIGWINCH. The runtime requires this name, outside of any namespace.</summary>
internal static class StartupHook
{
    public const string FailureVariable = "THREAD_FAILURE";

    private static PosixSignalRegistration? Registration { get; set; }

    [UnsupportedOSPlatform("windows")]
    public static void Initialize() => Registration ??= PosixSignalRegistration.Create(PosixSignal.SIGWINCH, static signal =>
    {
        signal.Cancel = true;
        new Thread(Fail).Start();
    });

    private static void Fail()
    {
        if (Environment.GetEnvironmentVariable(FailureVariable) == "memory")
        {
            GC.KeepAlive(new byte[int.MaxValue]); // more than any array can hold
        }

        throw new InvalidOperationException("a thread has failed");
    }
}
