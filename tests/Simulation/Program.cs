// SPDX-License-Identifier: Apache-2.0

using Raft.Simulation.Tests;

// Runs the simulator if a simulator option is given. Otherwise, runs the tests in the same way as xunit's generated entry point.
if (SimulatorCommand.TryParse(args, out var command))
    return command.Run();
return args.Any(argument => argument is "--server" or "--internal-msbuild-node")
    ? await Xunit.MicrosoftTestingPlatform.TestPlatformTestFramework.RunAsync(args, SelfRegisteredExtensions.AddSelfRegisteredExtensions)
    : await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args);
