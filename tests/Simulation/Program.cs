// SPDX-License-Identifier: Apache-2.0

using Raft.Simulation.Tests;
using Raft.Simulation.Tests.Exercise;

// Runs the exercise or the simulator if their options are given. Otherwise, runs the tests like xunit's generated entry point.
if (args is ["--exercise", var stage, var hint, "--pages", var pages])
    return new ExerciseCommand(new MyRules(), pages, Console.Out).Run(stage, givesHint: hint == "--hint");
if (SimulatorCommand.TryParse(args, out var command))
    return command.Run();
return args.Any(argument => argument is "--server" or "--internal-msbuild-node")
    ? await Xunit.MicrosoftTestingPlatform.TestPlatformTestFramework.RunAsync(args, SelfRegisteredExtensions.AddSelfRegisteredExtensions)
    : await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args);
