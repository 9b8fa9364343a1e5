// SPDX-License-Identifier: Apache-2.0

using Raft.Fuzzing.Tests;

// Runs the fuzzer if any of its options is given. Otherwise, runs the tests as xunit's generated entry point would.
if (FuzzCommand.TryParse(args, out var command))
    return command.Run();
return args.Any(static argument => argument is "--server" or "--internal-msbuild-node")
    ? await Xunit.MicrosoftTestingPlatform.TestPlatformTestFramework.RunAsync(args, SelfRegisteredExtensions.AddSelfRegisteredExtensions)
    : await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args);
