// SPDX-License-Identifier: Apache-2.0

using Raft.Robustness.Tests;
using Raft.Robustness.Tests.Soak;

// Runs the suite or the soak test if --minutes or --seed is given. Otherwise, runs the tests as xunit's generated entry point would.
try
{
    if (RobustnessCommand.Parse(args) is { } command)
        return await (args.Contains("--soak") ? SoakRun.RunAsync(command.Minutes, args.Contains("--leak")) : command.RunAsync());
}
catch (FormatException error)
{
    Console.WriteLine(error.Message);
    return 2;
}
return args.Any(argument => argument is "--server" or "--internal-msbuild-node")
    ? await Xunit.MicrosoftTestingPlatform.TestPlatformTestFramework.RunAsync(args, SelfRegisteredExtensions.AddSelfRegisteredExtensions)
    : await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args);
