// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Grpc.Core;
using Raft.Client;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Following;

/// <summary>
/// Injects one fault at a time into the etcd of a <see cref="StandbyPair"/>. The agent and the peers reach each member through relays, so
/// no fault needs root. The test's own requests go directly to a healthy member.
/// </summary>
internal sealed class FaultySource : IAsyncDisposable
{
    private const string User = "root";
    private const string Password = "secret";

    private static readonly TimeSpan SlowLogin = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromMinutes(1);

    private readonly LocalCluster _cluster;
    private readonly LoginDelay _logins = new(StandbyPair.Bytes(Password).ToByteArray());
    private readonly List<Node> _nodes;
    private volatile Node? _victim;
    private string _clusterState = "new";

    /// <param name="cluster">Members that have not been started.</param>
    public FaultySource(LocalCluster cluster, bool hasLogin)
    {
        _cluster = cluster;
        _nodes =
        [
            .. cluster.Members.Select(member => new Node(
                member, new(member.ClientPort, _logins.ReadAsync), new(new Uri(member.PeerUrl).Port),
                new([new MemberChannel(new(member.ClientUrl)) { Login = hasLogin ? new(static () => (User, Password)) : null }]))),
        ];
        cluster.Program = cluster.Program with { CreateArguments = CreateArguments };
    }

    /// <summary>The endpoints for the agent.</summary>
    public string Endpoints => string.Join(',', _nodes.Select(static node => node.Clients.Url));

    /// <summary>A member that the current fault does not affect.</summary>
    public CallInvoker Healthy => Others.First().Calls;

    public IEnumerable<RelayedConnection> AgentConnections => _nodes.SelectMany(static node => node.Clients.Connections);

    private IEnumerable<Node> Others => _nodes.Where(node => node != _victim);

    private static CallOptions Options => new(deadline: DateTime.UtcNow + CallTimeout);

    /// <summary>Limits each connection to the agent. Zero means no limit.</summary>
    public void LimitRate(int bytesPerSecond) => _nodes.ForEach(node => node.Clients.BytesPerSecond = bytesPerSecond);

    /// <summary>Returns a function that finds the member that has sent the agent some bytes from now on, or null if none has.</summary>
    public Func<LocalMember?> TrackSender(int bytes)
    {
        var before = _nodes.ToDictionary(static node => node, static node => node.Clients.BytesToClients);
        return () => _nodes.Find(node => node.Clients.BytesToClients - before[node] >= bytes)?.Member;
    }

    /// <summary>Returns the revision of a new write, as soon as the source accepts one.</summary>
    public async Task<long> WriteAsync()
    {
        var (put, revision) = (new PutRequest { Key = StandbyPair.Bytes("probe") }, 0L);
        await RepeatAsync("a write to the source", async () =>
            (revision = (await new KV.KVClient(Healthy).PutAsync(put, Options)).Header.Revision) > 0);
        return revision;
    }

    /// <summary>Returns once the source has been compacted up to the revision.</summary>
    public Task CompactAsync(long revision) => RepeatAsync("a compaction", async () =>
    {
        try
        {
            return await new KV.KVClient(Healthy).CompactAsync(new() { Revision = revision }, Options) is not null;
        }
        catch (RpcException error) when (error.IsCompacted())
        {
            return true;
        }
    });

    /// <summary>Begins a fault, and returns the function that ends it and waits until all members are healthy.</summary>
    public async Task<Func<Task>> InjectAsync(SourceFault fault, LocalMember member, bool isImporting)
    {
        var victim = _victim = _nodes.Single(node => node.Member == member);
        var heal = fault switch
        {
            SourceFault.BrokenConnections => ForEach(
                AgentConnections.OrderByDescending(static one => one.BytesToClient).Skip(isImporting ? 1 : 0), static one => one.Break()),
            SourceFault.SilentConnections => ForEach(victim.Clients.Connections, static one => one.Silence()),
            SourceFault.AllConnectionsSilent => ForEach(AgentConnections, static one => one.Silence()),
            SourceFault.SlowLogins => await SlowDownLoginsAsync(),
            SourceFault.StalledMember => await StallAsync(victim),
            SourceFault.PausedMember => await PauseAsync(member),
            SourceFault.KilledMember => await KillAsync(member),
            _ => await ReplaceAsync(victim, isLearner: fault == SourceFault.LearnerMember),
        };
        return async () =>
        {
            await (heal?.Invoke() ?? Task.CompletedTask);
            await RepeatAsync($"a linearizable read in member {member.Name}", async () =>
                await new KV.KVClient(victim.Calls).RangeAsync(new() { Key = StandbyPair.Bytes("probe") }, Options) is not null);
            _victim = null;
        };
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes)
        {
            node.Calls.Dispose();
            await node.Clients.DisposeAsync();
            await node.Peers.DisposeAsync();
        }
    }

    private static Task RepeatAsync(string goal, Func<Task<bool>> tryAsync) =>
        Until.NoProblemAsync(goal, ChangeTimeout, async _ => await tryAsync() ? null : "not yet");

    /// <summary>A broken or silent connection never recovers, so there is nothing to heal.</summary>
    private static Func<Task>? ForEach(IEnumerable<RelayedConnection> connections, Action<RelayedConnection> harm)
    {
        connections.ToList().ForEach(harm);
        return null;
    }

    private static async Task<Func<Task>> PauseAsync(LocalMember member)
    {
        await member.Process!.SuspendAsync();
        return member.Process.ResumeAsync;
    }

    private static Task<StatusResponse> ReadStatusAsync(Node node) =>
        new Maintenance.MaintenanceClient(node.Calls).StatusAsync(new(), Options).ResponseAsync;

    private static async Task<ulong> ReadIdAsync(Node node)
    {
        var id = 0UL;
        await RepeatAsync($"the ID of member {node.Member.Name}", async () => (id = (await ReadStatusAsync(node)).Header.MemberId) != 0);
        return id;
    }

    private static async Task<Member?> FindAsync(Node asked, Node wanted) =>
        (await new Cluster.ClusterClient(asked.Calls).MemberListAsync(new(), Options)).Members
        .SingleOrDefault(member => member.PeerURLs.Contains(wanted.Peers.Url));

    /// <summary>Unlike a status request, this needs no login, which a stalled member cannot complete.</summary>
    private static async Task<double> ReadMetricAsync(Node node, string name)
    {
        using var http = new HttpClient();
        var lines = (await http.GetStringAsync(new Uri(node.Member.MetricsUrl + "/metrics"))).Split('\n');
        return double.Parse(lines.Select(static line => line.Split(' ')).Single(line => line[0] == name)[1], CultureInfo.InvariantCulture);
    }

    private IEnumerable<string> CreateArguments(LocalMember member)
    {
        var own = _nodes.Single(node => node.Member == member);
        return
        [
            $"--name={member.Name}", $"--data-dir={member.DataDirectory}", $"--listen-metrics-urls={member.MetricsUrl}",
            $"--listen-client-urls={member.ClientUrl}", $"--advertise-client-urls={own.Clients.Url}",
            $"--listen-peer-urls={member.PeerUrl}", $"--initial-advertise-peer-urls={own.Peers.Url}",
            $"--initial-cluster={string.Join(',', _nodes.Select(static node => $"{node.Member.Name}={node.Peers.Url}"))}",
            $"--initial-cluster-state={_clusterState}", "--strict-reconfig-check=false", .. _cluster.Program.Options,
        ];
    }

    /// <summary>etcd revokes a user's tokens when the password is set, even to the same one.</summary>
    private async Task<Func<Task>> SlowDownLoginsAsync()
    {
        _logins.Duration = SlowLogin;
        await RepeatAsync("a new password", async () =>
            await new Auth.AuthClient(Healthy).UserChangePasswordAsync(new() { Name = User, Password = Password }, Options) is not null);
        ForEach(AgentConnections, static one => one.Break());
        return () =>
        {
            _logins.Duration = TimeSpan.Zero;
            return Task.CompletedTask;
        };
    }

    /// <summary>A follower fetches entries and heartbeats in separate streams. Only the first falls silent.</summary>
    private async Task<Func<Task>> StallAsync(Node victim)
    {
        var (id, successor) = (await ReadIdAsync(victim), await ReadIdAsync(Others.First()));
        await RepeatAsync("another leader", async () =>
        {
            var leader = (await ReadStatusAsync(victim)).Leader;
            if (leader == id)
                await new Maintenance.MaintenanceClient(victim.Calls).MoveLeaderAsync(new() { TargetID = successor }, Options);
            return leader != id && leader != 0;
        });
        _nodes.ForEach(node => node.Peers.SilencedOpening = $"GET /raft/stream/msgapp/{id:x} ");
        return async () =>
        {
            var revision = await WriteAsync();
            await RepeatAsync("the stalled member knows its leader, and lags behind", async () =>
                await ReadMetricAsync(victim, "etcd_server_has_leader") == 1
                && await ReadMetricAsync(victim, "etcd_debugging_mvcc_current_revision") < revision - 1);
            _nodes.ForEach(static node => node.Peers.SilencedOpening = null);
            ForEach(_nodes.SelectMany(static node => node.Peers.Connections).Where(static one => one.IsSilent), static one => one.Break());
        };
    }

    private async Task<Func<Task>> KillAsync(LocalMember member)
    {
        await member.Process!.KillAsync();
        return () =>
        {
            _cluster.Restart(member);
            return Task.CompletedTask;
        };
    }

    private async Task<Func<Task>?> ReplaceAsync(Node victim, bool isLearner)
    {
        var (members, oldId) = (new Cluster.ClusterClient(Healthy), await ReadIdAsync(victim));
        await ChangeMembersAsync(victim, static listed => listed is null, async () =>
            await members.MemberRemoveAsync(new() { ID = oldId }, Options));
        await victim.Member.Process!.KillAsync();
        Directory.Delete(victim.Member.DataDirectory, recursive: true);

        await ChangeMembersAsync(victim, static listed => listed is not null, async () =>
            await members.MemberAddAsync(new() { PeerURLs = { victim.Peers.Url }, IsLearner = isLearner }, Options));
        _clusterState = "existing";
        _cluster.Start(victim.Member);
        await _cluster.WaitUntilReadyAsync(victim.Member);
        return isLearner ? () => ChangeMembersAsync(victim, static listed => listed is { IsLearner: false }, PromoteAsync) : null;

        // A follower of etcd 3.5 would forward the request without the login.
        async Task PromoteAsync()
        {
            var newId = (await FindAsync(Others.First(), victim))!.ID;
            foreach (var node in Others)
            {
                if (await ReadStatusAsync(node) is var status && status.Leader == status.Header.MemberId)
                    await new Cluster.ClusterClient(node.Calls).MemberPromoteAsync(new() { ID = newId }, Options);
            }
        }
    }

    /// <summary>Repeats a change until both other members list its result, because a request that fails may still take effect.</summary>
    private Task ChangeMembersAsync(Node victim, Func<Member?, bool> isDone, Func<Task> changeAsync) =>
        RepeatAsync($"a change of member {victim.Member.Name}", async () =>
        {
            var listed = await Task.WhenAll(Others.Select(node => FindAsync(node, victim)));
            if (!listed.Any(isDone))
                await changeAsync();
            return listed.All(isDone);
        });

    /// <summary>A member, the relays in front of its ports, and the test's direct connection.</summary>
    private sealed record Node(LocalMember Member, TcpRelay Clients, TcpRelay Peers, ClusterClient Calls);
}
