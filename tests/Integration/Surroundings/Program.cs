// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Surroundings.Tests;
using Raft.Surroundings.Tests.Applications;
using Raft.Surroundings.Tests.Callers;
using Raft.Surroundings.Tests.Conditions;
using Raft.Surroundings.Tests.Trials;

switch (args)
{
    case [SurroundingsCommand.Name, .. var options]:
        return await new SurroundingsCommand().RunAsync(options);
    case [TrialProcess.Command, var condition, var server, var path, var folder]:
        return await TrialProcess.ServeAsync(ConditionList.Find(condition), Servers.Create(server, path), folder);
    case [DotnetApplication.Command, var name, var folder, var revision, var url]:
        await new DotnetApplication(name, folder, long.Parse(revision, CultureInfo.InvariantCulture), url).RunAsync();
        return 1;
    case [DotnetEtcdCaller.Command, var name, var folder, var revision, .. var urls]:
        var caller = new DotnetEtcdCaller(name, DotnetEtcdCaller.Connect(folder, urls));
        await caller.RunAsync(long.Parse(revision, CultureInfo.InvariantCulture));
        return 1;
}

// Runs the tests as xunit's generated entry point would.
return args.Any(argument => argument is "--server" or "--internal-msbuild-node")
    ? await Xunit.MicrosoftTestingPlatform.TestPlatformTestFramework.RunAsync(args, SelfRegisteredExtensions.AddSelfRegisteredExtensions)
    : await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args);
