// SPDX-License-Identifier: Apache-2.0

using Raft.Differential.Tests;

[assembly: Trait("Needs", "programs")]

// Runs the comparison if any of its options is given. Otherwise, runs the tests as xunit's generated entry point would.
if (DifferentialCommand.TryParse(args, out var command))
    return await command.RunAsync();
return args.Any(argument => argument is "--server" or "--internal-msbuild-node")
    ? await Xunit.MicrosoftTestingPlatform.TestPlatformTestFramework.RunAsync(args, SelfRegisteredExtensions.AddSelfRegisteredExtensions)
    : await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args);
