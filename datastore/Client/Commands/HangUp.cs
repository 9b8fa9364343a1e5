// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Runtime.InteropServices;

namespace Raft.Client.Commands;

/// <summary>System.CommandLine handles only SIGINT and SIGTERM. A closed terminal must not leave data or a key behind either.</summary>
public static class HangUp
{
    /// <summary>Runs a command, and turns SIGHUP into its cancellation. Under nohup, .NET leaves that signal ignored.</summary>
    public static async Task<int> InvokeAsync(ParseResult parsed, InvocationConfiguration? configuration = null)
    {
        using var stop = new CancellationTokenSource();
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
        {
            signal.Cancel = true;
            stop.Cancel();
        });
        return await parsed.InvokeAsync(configuration, stop.Token);
    }
}
