// SPDX-License-Identifier: Apache-2.0

using Raft.Simulation;
using Raft.Simulation.Exercise;
using Raft.Simulation.Exhaustive;

if (args is ["--exercise", var stage, var hint, "--pages", var pages])
    return new ExerciseCommand(new MyRules(), pages, Console.Out).Run(stage, givesHint: hint == "--hint");
if (args is ["--check", var situation, var depth, var mutation, "--pages", var folder])
    return new CheckCommand(Path.Combine(folder, "../check"), Console.Out).Run(situation, depth, mutation);
return SimulatorCommand.Parse(args).Run();
