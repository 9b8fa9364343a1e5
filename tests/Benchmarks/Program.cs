// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using BenchmarkDotNet.Running;
using Raft.Benchmarks;
using Raft.Benchmarks.Backups;
using Raft.Benchmarks.Bystander;
using Raft.Benchmarks.Servers;

CultureInfo.DefaultThreadCurrentCulture = CultureInfo.InvariantCulture;

// See run.sh for the arguments. The load generator also starts this executable as the no-op (ceiling) server and the bystander.
return args switch
{
    ["micro", .. var rest] => Micro(rest),
    ["backup", .. var rest] => await BackupCommand.RunAsync(rest),
    [CeilingProcess.Command, var port] => await CeilingProcess.ServeAsync(int.Parse(port, CultureInfo.InvariantCulture)),
    [BystanderProcess.Command, var url] => await BystanderProcess.ServeAsync(url),
    _ => await new LoadCommand().RunAsync(args),
};

static int Micro(string[] args)
{
    BenchmarkSwitcher.FromAssembly(typeof(Program).Assembly).Run(args.Length > 0 ? args : ["--filter", "*"]);
    return 0;
}
