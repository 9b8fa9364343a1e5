// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Processes;

/// <summary>A cluster of real processes on this machine. Disposing the cluster kills the processes and deletes their data.</summary>
/// <example>
/// <code>
/// await using var cluster = await LocalCluster.StartAsync(size: 3);
/// var leader = await cluster.WaitForLeaderAsync();
/// await leader.Process!.KillAsync();
/// cluster.Start(leader, options: "--log-level=debug");
/// </code>
/// </example>
public sealed class LocalCluster : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly DirectoryInfo _folder;
    private readonly Dictionary<string, GrpcChannel> _channels = [];
    private readonly List<string> _memoryGroups = [];

    /// <summary>Creates the members without starting them.</summary>
    /// <param name="size">The number of members.</param>
    /// <param name="parentFolder">The parent directory for the cluster's data. Defaults to the temporary directory.</param>
    public LocalCluster(ServerProgram program, int size, string? parentFolder = null)
    {
        Program = program;
        _folder = Directory.CreateDirectory(Path.Combine(parentFolder ?? Path.GetTempPath(), $"raft-{program.Name}-{Guid.NewGuid():N}"));
        for (var number = 0; number < size; number++)
            AddMember(((char)('a' + number)).ToString());
    }

    public ServerProgram Program { get; set; }

    public string Folder => _folder.FullName;

    public List<LocalMember> Members { get; } = [];

    /// <summary>The client URLs of all members, as a comma-separated list for etcdctl.</summary>
    public string Endpoints => string.Join(',', Members.Select(static member => member.ClientUrl));

    /// <summary>Starts a new cluster with the server from this build and waits until all members are ready.</summary>
    public static Task<LocalCluster> StartAsync(int size, params string[] options) => StartAsync(ServerProgram.Raft.With(options), size);

    /// <summary>Starts a new cluster and waits until all members are ready, and behave as they do from then on.</summary>
    public static async Task<LocalCluster> StartAsync(ServerProgram program, int size = 1, string? parentFolder = null)
    {
        var cluster = new LocalCluster(program, size, parentFolder);
        try
        {
            cluster.StartAll();
            await cluster.WaitUntilReadyAsync();
            if (program.Path == ServerProgram.Raft.Path && !program.Options.Contains("--hold-cluster-version"))
                await cluster.WaitUntilSettledAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Creates an additional member without starting it.</summary>
    public LocalMember AddMember(string name)
    {
        var member = new LocalMember(name, Path.Combine(Folder, name))
        {
            ClientScheme = GetScheme("--cert-file="),
            PeerScheme = GetScheme("--peer-cert-file="),
        };
        Members.Add(member);
        return member;

        string GetScheme(string certificateFlag) =>
            Program.Options.Any(option => option.StartsWith(certificateFlag, StringComparison.Ordinal))
                ? Uri.UriSchemeHttps
                : Uri.UriSchemeHttp;
    }

    /// <summary>Adds a learner to the running cluster and waits until it is ready.</summary>
    public async Task<LocalMember> AddLearnerAsync()
    {
        var learner = AddMember("learner");
        await new Cluster.ClusterClient(GetChannel(Members[0])).MemberAddAsync(new() { PeerURLs = { learner.PeerUrl }, IsLearner = true });
        Start(learner, "existing");
        await WaitUntilReadyAsync(learner);
        return learner;
    }

    /// <summary>Starts all members as a new cluster.</summary>
    public void StartAll() => Members.ForEach(member => Start(member));

    /// <summary>Starts a member. A member whose data directory already contains data keeps its identity.</summary>
    /// <param name="state">The value of <c>--initial-cluster-state</c>: new, existing or await.</param>
    /// <param name="options">Additional flags for this member.</param>
    public void Start(LocalMember member, string state = "new", params string[] options)
    {
        var initialCluster = string.Join(',', Members.Select(other => $"{other.Name}={other.AdvertisedPeerUrl ?? other.PeerUrl}"));
        member.Arguments = Program.CreateArguments is { } create
            ? [.. create(member)]
            :
            [
                .. ServerProgram.GetClusterFlags(
                    member.Name, member.DataDirectory, member.ClientUrl, member.PeerUrl, initialCluster, state, member.AdvertisedPeerUrl),
                $"--listen-metrics-urls={member.MetricsUrl}", .. Program.Options, .. options,
            ];
        Restart(member);
    }

    /// <summary>Restarts a member with its previous arguments.</summary>
    public void Restart(LocalMember member)
    {
        string[] words = [.. member.Launcher, Program.Path, .. member.Arguments];
        if (Program.EnforcedMemoryBytes is { } bytes)
        {
            _memoryGroups.Add($"{_folder.Name}-{member.Name}");
            words = [.. MemoryGroup.Create(_memoryGroups[^1], bytes), .. words];
        }

        member.Process = ChildProcess.Start(words[0], words[1..], Program.Variables);
    }

    /// <summary>Returns the channel to a member's client URL. The cluster owns and disposes the channel.</summary>
    public GrpcChannel GetChannel(LocalMember member) => GetChannel(member.ClientUrl);

    /// <summary>Returns the channel to a member's peer URL. The cluster owns and disposes the channel.</summary>
    public GrpcChannel GetPeerChannel(LocalMember member) => GetChannel(member.PeerUrl);

    /// <summary>Waits until all members are ready.</summary>
    public async Task WaitUntilReadyAsync()
    {
        foreach (var member in Members)
            await WaitUntilReadyAsync(member);
    }

    public Task WaitUntilReadyAsync(LocalMember member) =>
        WaitUntilAsync($"member {member.Name} is ready", member, () => member.ProbeAsync(Program.ReadyPath));

    /// <summary>Waits until a member answers, which it does long before it is ready.</summary>
    public static Task WaitUntilLiveAsync(LocalMember member) =>
        WaitUntilAsync($"member {member.Name} is live", member, () => member.ProbeAsync("/livez"));

    /// <summary>Waits until each member has applied the highest cluster version that it supports.</summary>
    public async Task WaitForLatestVersionAsync()
    {
        foreach (var member in Members)
        {
            await WaitUntilAsync("the cluster version has risen", member, async () =>
            {
                using var call = new MemberStatus.MemberStatusClient(GetChannel(member)).Watch(new() { Once = true });
                var status = await call.ResponseStream.ReadAllAsync().SingleAsync();
                return status.ClusterVersion == status.MaxClusterVersion;
            });
        }
    }

    /// <summary>Waits until all running members agree on a leader, and returns it.</summary>
    public async Task<LocalMember> WaitForLeaderAsync()
    {
        var running = Members.Where(member => member.IsRunning).ToList();
        LocalMember? leader = null;
        await WaitUntilAsync("the members agree on a leader", running[0], async () =>
        {
            var responses = await Task.WhenAll(running.Select(member =>
                new Maintenance.MaintenanceClient(GetChannel(member)).StatusAsync(
                    new(), deadline: DateTime.UtcNow.AddSeconds(2)).ResponseAsync));
            var index = Array.FindIndex(responses, response => response.Header.MemberId == response.Leader);
            leader = index >= 0 && responses.All(response => response.Leader == responses[index].Leader) ? running[index] : null;
            return leader is not null;
        });
        return leader!;
    }

    /// <summary>Polls until a condition is true. A failed request counts as false.</summary>
    /// <exception cref="InvalidOperationException">The member has exited. The message contains its output.</exception>
    /// <exception cref="TimeoutException">The condition remained false. The message contains the member's output.</exception>
    public static async Task WaitUntilAsync(string condition, LocalMember member, Func<Task<bool>> isTrue)
    {
        using var timer = new PeriodicTimer(PollInterval);
        for (var deadline = DateTime.UtcNow + StartTimeout; DateTime.UtcNow < deadline; await timer.WaitForNextTickAsync())
        {
            try
            {
                if (await isTrue())
                    return;
            }
            catch (Exception error) when (error is HttpRequestException or RpcException or TaskCanceledException)
            {
                // The member is not responding yet; retry.
            }

            if (!member.IsRunning)
                throw new InvalidOperationException($"member {member.Name} exited before {condition}:\n{member.Process?.RecentOutput}");
        }

        throw new TimeoutException($"timed out after {StartTimeout.TotalSeconds} s before {condition}:\n{member.Process?.RecentOutput}");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var channel in _channels.Values)
            channel.Dispose();
        foreach (var member in Members)
        {
            if (member.Process is { } process)
                await process.DisposeAsync();
        }

        _folder.Delete(recursive: true);
        _memoryGroups.ForEach(MemoryGroup.Remove);
    }

    /// <summary>A member is ready before the cluster version has risen, and before the leader has reported the free space.</summary>
    public async Task WaitUntilSettledAsync()
    {
        using var http = new HttpClient();
        foreach (var member in Members)
        {
            await WaitUntilAsync("the cluster has its version and knows its free space", member, async () =>
            {
                var metrics = await http.GetStringAsync(new Uri(member.MetricsUrl + "/metrics"));
                return metrics.Contains($"\nraft_server_cluster_version {Protocol.ClusterVersion.Latest}", StringComparison.Ordinal)
                    && metrics.Contains("\nraft_server_room_bytes ", StringComparison.Ordinal);
            });
        }
    }

    private GrpcChannel GetChannel(string url)
    {
        lock (_channels)
        {
            if (!_channels.TryGetValue(url, out var channel))
                _channels.Add(url, channel = GrpcChannel.ForAddress(url));
            return channel;
        }
    }
}
