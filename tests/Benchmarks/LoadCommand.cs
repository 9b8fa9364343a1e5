// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.CommandLine.Invocation;
using Raft.Benchmarks.Commands;
using Raft.Benchmarks.Disturbances;
using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Parts;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Zones;

namespace Raft.Benchmarks;

/// <summary>The load generator's command-line options. <c>run.sh</c> sets the paths.</summary>
internal sealed class LoadCommand
{
    private readonly Option<Part?> _part = new("--part") { Description = "The part of the benchmark to run (default: workloads)." };
    private readonly Option<bool> _quick = new("--quick") { Description = "Run a single short round with a small data set." };
    private readonly Option<int?> _rounds = new("--rounds") { Description = "Number of rounds. The report contains medians." };
    private readonly Option<double?> _seconds = new("--seconds") { Description = "Measured duration of each workload, in seconds." };
    private readonly Option<string> _only = new("--only") { Description = "Names or prefixes of the workloads to run: put-,get-1000." };
    private readonly Option<string> _servers = new("--servers") { Description = "The servers to run: raft,etcd,newer-etcd,ceiling." };
    private readonly Option<int?> _keys = new("--keys") { Description = "Number of keys before the measurement, a multiple of 1000." };
    private readonly Option<Target> _target = new("--target") { Description = "The members that receive requests (default: all)." };
    private readonly Option<bool> _noFaults = new("--no-faults") { Description = "Skip the restart and the failures of the leader." };
    private readonly Option<DirectoryInfo> _data = new("--data") { Description = "Folder for the data of the members.", Required = true };
    private readonly Option<string> _raft = new("--raft") { Description = "Path of the server." };
    private readonly Option<string> _baseline = new("--baseline") { Description = "Path of another build of the server to compare with." };
    private readonly Option<string> _etcd = new("--etcd") { Description = "Path of etcd." };
    private readonly Option<string> _newerEtcd = new("--newer-etcd") { Description = "Path of etcd 3.6 or later." };
    private readonly Option<string> _etcdctl = new("--etcdctl") { Description = "Path of etcdctl." };
    private readonly Option<string> _apiServer = new("--api-server") { Description = "Path of kube-apiserver." };
    private readonly Option<string> _agent = new("--agent") { Description = "Path of the agent." };
    private readonly Option<string> _etcdutl = new("--etcdutl") { Description = "Path of etcdutl." };
    private readonly Option<string> _plugin = new("--plugin") { Description = "Path of the kubectl plugin." };
    private readonly Option<DirectoryInfo> _crds = new("--crds") { Description = "Folder with the custom resource definitions." };
    private readonly Option<string> _commit = new("--commit") { Description = "Commit of the server, for the report." };
    private readonly Option<DirectoryInfo> _publish = new("--publish") { Description = "The repository whose pages get the results." };
    private readonly Option<string> _table = new("--table") { Description = "Path of the table of counts." };
    private readonly Option<bool> _update = new("--update") { Description = "Replace the table of counts instead of checking it." };

    public Task<int> RunAsync(string[] args)
    {
        var root = new RootCommand("Compares the performance of this server, etcd, and a server that responds without doing anything.")
        {
            _part, _quick, _rounds, _seconds, _only, _servers, _keys, _target, _noFaults,
            _data, _raft, _baseline, _etcd, _newerEtcd, _etcdctl, _etcdutl, _apiServer, _agent, _plugin, _crds,
            _commit, _publish, _table, _update,
        };
        root.Validators.Add(result =>
        {
            if (result.GetValue(_rounds) < 1)
                result.AddError("--rounds must be at least 1");
            var known = ListNames(result.GetValue(_part));
            var names = Split(result.GetValue(_only)) ?? [];
            if (known is not null && names.FirstOrDefault(name => !known.Any(one => LoadList.IsSelected(one, name))) is { } unknown)
                result.AddError($"--only: '{unknown}' is not one of {string.Join(", ", known)}");
        });
        root.SetAction(MeasureAsync);
        var parsed = root.Parse(args);
        if (parsed.Action is ParseErrorAction error)
            error.ShowHelp = false; // The options that run.sh sets would bury the message.
        return parsed.InvokeAsync();
    }

    /// <summary>A mistyped name would select nothing, and a comparison of nothing finds no regression.</summary>
    private static string[]? ListNames(Part? part) => part switch
    {
        Part.Bystander => [.. DisturbanceList.Names],
        Part.Compare =>
        [
            .. DisturbanceList.Names, .. LoadList.Matching(null).Select(static load => load.Name),
            .. ZoneLoad.Compared.Select(static one => one.Load.Name),
        ],
        Part.Zones => [.. ZoneLoad.All.Select(static one => one.Load.Name)],
        Part.Tenants => TenantsPart.Groups,
        _ => null,
    };

    private static string[]? Split(string? list) => list?.Split(',', StringSplitOptions.TrimEntries);

    private async Task<int> MeasureAsync(ParseResult options, CancellationToken stop)
    {
        var part = options.GetValue(_part) ?? Part.Workloads;
        var (plan, commit) = (CreatePlan(options), options.GetValue(_commit) ?? "unknown");
        plan.Data.Create();
        if (part == Part.Compare)
            return await new ComparePart(plan, Split(options.GetValue(_only)), stop).RunAsync();
        if (part == Part.Counts)
            return await new CountsPart(plan, stop).RunAsync(GetPath(options, _table), options.GetValue(_update));

        var pages = options.GetValue(_publish) is { } repository ? new ReportPages(repository) : null;
        pages?.RequireBlockOf(part);
        var isInChart = part is Part.Calls or Part.Zones or Part.Sizing;
        if (pages is not null && isInChart && !plan.Servers.Any(static kind => kind.Name == ServerKind.Etcd))
            throw new ArgumentException("the README's chart compares this part with etcd; add etcd to --servers, or omit --publish");

        var setup = await MachineDescription.DescribeAsync(part, plan, commit);
        var report = await (part switch
        {
            Part.Calls => new CallsPart(plan, GetCommandPrograms(options), Split(options.GetValue(_only)), stop).RunAsync(),
            Part.Large => new LargePart(plan, stop).RunAsync(),
            Part.Pause => new PausePart(plan, stop).RunAsync(),
            Part.Growth => new GrowthPart(plan, Split(options.GetValue(_only)), stop).RunAsync(),
            Part.Sizing => new SizingPart(plan, stop).RunAsync(),
            Part.Bystander => new BystanderPart(plan, Split(options.GetValue(_only)), stop).RunAsync(),
            Part.Tenants => new TenantsPart(plan, Split(options.GetValue(_only)), stop).RunAsync(),
            Part.Limits => new LimitsPart(plan, Split(options.GetValue(_only)), stop).RunAsync(),
            Part.ControlPlane => new ControlPlanePart(
                plan, GetPath(options, _apiServer), GetPath(options, _etcdctl), Split(options.GetValue(_only)), stop).RunAsync(),
            Part.Fleets => new FleetsPart(plan, Split(options.GetValue(_only)), stop).RunAsync(),
            Part.Endurance => new EndurancePart(plan, GetPath(options, _apiServer), GetPath(options, _agent), stop).RunAsync(),
            Part.Migration => new MigrationPart(plan, GetPath(options, _apiServer), GetPath(options, _agent), stop).RunAsync(),
            Part.Zones => new ZonesPart(plan, Split(options.GetValue(_only)), stop).RunAsync(),
            Part.Disk => new DiskPart(plan, stop).RunAsync(),
            _ => new WorkloadsPart(plan, stop).RunAsync(),
        });
        if (report.Details.Length > 0)
            Console.WriteLine($"{report.Details}\n");
        Console.WriteLine($"{report.Format(report.Text, setup)}\n");
        if (report.Method.Length > 0)
            Console.WriteLine($"{report.Method}\n");
        if (report.Targets.Count > 0)
            Console.WriteLine(report.FormatTargets());

        pages?.Update(part, report, setup);
        return report.HasFailures ? 1 : 0;
    }

    private BenchmarkPlan CreatePlan(ParseResult options)
    {
        var (part, isQuick) = (options.GetValue(_part) ?? Part.Workloads, options.GetValue(_quick));
        var servers = options.GetValue(_servers)?.Split(',').ToList() ?? part switch
        {
            Part.Workloads when options.GetValue(_newerEtcd) is null => [ServerKind.Raft, ServerKind.Etcd, ServerKind.Ceiling],
            Part.Workloads => [ServerKind.Raft, ServerKind.Etcd, ServerKind.NewerEtcd, ServerKind.Ceiling],
            Part.Fleets when options.GetValue(_newerEtcd) is not null => [ServerKind.Raft, ServerKind.NewerEtcd],
            Part.Endurance or Part.Disk or Part.Large or Part.Pause or Part.Compare or Part.Counts or Part.Limits => [ServerKind.Raft],
            _ => [ServerKind.Raft, ServerKind.Etcd],
        };
        if (options.GetValue(_baseline) is not null)
            servers.Insert(1, ServerKind.Baseline);

        return new()
        {
            Servers = [.. servers.Distinct().Select(name => CreateServer(options, name))],
            Loads = LoadList.Matching(Split(options.GetValue(_only))),
            Keys = options.GetValue(_keys) ?? part switch
            {
                Part.Large when !isQuick => LargePart.DefaultKeys,
                Part.Growth or Part.Tenants when !isQuick => GrowthPart.DefaultKeys,
                Part.ControlPlane => ControlPlanePart.DefaultKeys / (isQuick ? 10 : 1),
                Part.Fleets => FleetsPart.DefaultAgents / (isQuick ? 10 : 1),
                Part.Migration => MigrationPart.DefaultKeys / (isQuick ? 10 : 1),
                Part.Endurance => EndurancePart.DefaultKeys / (isQuick ? 100 : 1),
                Part.Disk => DiskPart.DefaultKeys,
                Part.Zones => ZonesPart.DefaultKeys,
                _ => KeySpace.DefaultKeys,
            },
            Rounds = options.GetValue(_rounds) ?? (isQuick ? 1 : null),
            Seconds = options.GetValue(_seconds) ?? (isQuick ? 1.5 : null),
            LeaderKills = options.GetValue(_noFaults) ? 0 : isQuick ? 1 : 3,
            Target = options.GetValue(_target),
            Data = options.GetRequiredValue(_data),
        };
    }

    private CommandPrograms GetCommandPrograms(ParseResult options) => new(
        GetPath(options, _etcdctl),
        GetPath(options, _etcdutl),
        GetPath(options, _agent),
        GetPath(options, _plugin),
        GetPath(options, _apiServer),
        options.GetValue(_crds)?.FullName ?? throw new ArgumentException("--crds must be the path of a folder"));

    private ServerKind CreateServer(ParseResult options, string name) => name switch
    {
        ServerKind.Raft => ServerKind.OfRaft(name, GetPath(options, _raft)),
        ServerKind.Baseline => ServerKind.OfRaft(name, GetPath(options, _baseline)),
        ServerKind.Etcd => ServerKind.OfEtcd(name, GetPath(options, _etcd)),
        ServerKind.NewerEtcd => ServerKind.OfEtcd(name, GetPath(options, _newerEtcd)),
        ServerKind.Ceiling => ServerKind.OfCeiling(),
        _ => throw new ArgumentException($"unknown server '{name}'; expected raft, baseline, etcd, newer-etcd or ceiling"),
    };

    /// <summary>Checks the path before the first measurement, so that a mistake does not abort a long run.</summary>
    private static string GetPath(ParseResult options, Option<string> program) => options.GetValue(program) is var path && File.Exists(path)
        ? Path.GetFullPath(path)
        : throw new ArgumentException($"{program.Name} must be the path of a file, got '{path}'");
}
