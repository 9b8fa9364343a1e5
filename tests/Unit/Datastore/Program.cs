// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Tests;
using Xunit.MicrosoftTestingPlatform;
using Xunit.Runner.InProc.SystemConsole;

namespace Raft.Datastore.Tests;

/// <summary>Replaces the entry point that xunit generates, because the crash tests start this executable as the process to kill.</summary>
internal static class Program
{
    private static Task<int> Main(string[] args)
    {
        CrashTests.RunWriterIfRequested();
        return args.Any(arg => arg is "--server" or "--internal-msbuild-node")
            ? TestPlatformTestFramework.RunAsync(args, SelfRegisteredExtensions.AddSelfRegisteredExtensions)
            : ConsoleRunner.Run(args);
    }
}
