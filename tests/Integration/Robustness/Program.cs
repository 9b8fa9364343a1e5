// SPDX-License-Identifier: Apache-2.0

using Raft.Robustness.Tests;

// Runs the suite if --minutes or --seed is given. Otherwise, runs the tests as xunit's generated entry point would.
if (RobustnessCommand.TryParse(args, out var command))
    return await command.RunAsync();
return args.Any(argument => argument is "--server" or "--internal-msbuild-node")
    ? await Xunit.MicrosoftTestingPlatform.TestPlatformTestFramework.RunAsync(args, SelfRegisteredExtensions.AddSelfRegisteredExtensions)
    : await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args);
