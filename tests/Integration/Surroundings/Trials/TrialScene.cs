// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Raft.Processes;
using Raft.Surroundings.Tests.Applications;
using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests.Trials;

/// <summary>The cluster and the clients of one trial, as a condition sees them.</summary>
internal sealed class TrialScene
{
    /// <summary>The applications connect to this address, so that a firewall rule can tell their packets from the trial's own.</summary>
    public const string ClientAddress = "10.213.0.1";

    /// <summary>Outlasts an application's pause and its next call. Otherwise chance would decide whether that call fails.</summary>
    private static readonly TimeSpan Downtime = Application.Pause + Application.CallTimeout + TimeSpan.FromSeconds(1);

    private readonly List<Task> _background = [];
    private readonly List<(string Name, ChildProcess Process)> _memberProcesses = [];
    private readonly ConcurrentQueue<(string Name, string Line)> _logs = [];

    public TrialScene(ServerProgram server, string folder, bool usesTls)
    {
        Folder = folder;
        Certificates = new(folder);
        var tlsFlags = usesTls ? Certificates.ServerFlags : [];
        Cluster = new(server.With([.. tlsFlags, "--bcrypt-cost=4"]), size: 3, folder);
        Administrator = new(Cluster.Members.Select(static member => member.ClientUrl), folder);
        Home = Cluster.Members[0];
        Neighbour = Cluster.Members[1];
    }

    public string Folder { get; }

    public Certificates Certificates { get; }

    public LocalCluster Cluster { get; }

    public Administrator Administrator { get; }

    public Timeline Timeline { get; } = new();

    public List<Track> Tracks { get; } = [];

    /// <summary>The follower that the applications with a single endpoint use.</summary>
    public LocalMember Home { get; private set; }

    /// <summary>The other follower.</summary>
    public LocalMember Neighbour { get; private set; }

    /// <summary>If set, all applications connect to this port instead of the members.</summary>
    public int? ProxyPort { get; set; }

    /// <summary>If there are any, all applications connect to these instead of the members. They end with the trial's process.</summary>
    public List<TcpRelay> Links { get; } = [];

    public List<ChildProcess> Applications { get; } = [];

    /// <summary>The exception of a task that should have run until the end of the trial, or null.</summary>
    public Exception? BackgroundFailure => _background.Find(static task => task.IsFaulted)?.Exception?.InnerException;

    public void RunInBackground(Task task) => _background.Add(task);

    /// <summary>Starts a process whose output goes into the trial's logs.</summary>
    public ChildProcess Run(string name, string[] command, Action<string>? onLine = null) =>
        ChildProcess.Start(command[0], command[1..], onLine: line =>
        {
            onLine?.Invoke(line);
            Log(name, line);
        });

    /// <summary>Adds a line to the log with this name, with the time as the members print it.</summary>
    public void Log(string name, string line) => _logs.Enqueue((name, $"{DateTime.UtcNow:yyyy-MM-ddTHH:mm:ss.fffZ} {line}"));

    public async Task StartClusterAsync()
    {
        foreach (var member in Cluster.Members)
        {
            Cluster.Start(member, options: $"--listen-client-urls={member.ClientScheme}://0.0.0.0:{member.ClientPort}");
            _memberProcesses.Add((member.Name, member.Process!));
        }

        await Cluster.WaitUntilReadyAsync();
        await Administrator.PutAsync("probe");
        var members = await ListLeaderLastAsync();
        Home = members[0];
        Neighbour = members[1];
    }

    public async Task<List<LocalMember>> ListLeaderLastAsync()
    {
        var members = await Administrator.CallAsync(static member => member.Cluster.MemberListAsync(new()));
        var status = await Administrator.CallAsync(static member => member.Maintenance.StatusAsync(new()));
        var leader = members.Members.SingleOrDefault(member => member.ID == status.Leader)?.Name;
        return [.. Cluster.Members.OrderBy(member => member.Name == leader)];
    }

    public void Restart(LocalMember member)
    {
        Cluster.Restart(member);
        _memberProcesses.Add((member.Name, member.Process!));
    }

    /// <summary>Runs a step during which no server could serve the applications.</summary>
    public async Task BlackOutAsync(Func<Task> step)
    {
        var from = Timeline.Now;
        await step();
        Timeline.Blackouts.Add(new(from, Timeline.Now));
    }

    /// <summary>Stops members, and starts them again once all their clients have noticed.</summary>
    public Task InterruptAsync(IReadOnlyList<LocalMember> members, Func<ChildProcess, Task> stop) => BlackOutAsync(async () =>
    {
        await Task.WhenAll(members.Select(member => stop(member.Process!)));
        await Task.Delay(Downtime);
        foreach (var member in members)
            Restart(member);
    });

    public void SaveLogs()
    {
        foreach (var (name, process) in _memberProcesses)
            File.AppendAllText($"{Folder}/{name}.log", process.Output);
        foreach (var log in _logs.GroupBy(static entry => entry.Name, static entry => entry.Line))
            File.WriteAllLines($"{Folder}/{log.Key}.log", log);
    }
}
