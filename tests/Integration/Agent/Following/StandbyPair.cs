// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Agent.Tests.Harness;
using Raft.Client;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Protocol.Etcd.AlarmRequest.Types;
using static Raft.Protocol.V1.StandbyState.Types;

namespace Raft.Agent.Tests.Following;

/// <summary>A source, its standby and their agent, as real processes.</summary>
internal sealed class StandbyPair(bool isEtcd, int standbySize = 1, int sourceSize = 1, params string[] standbyFlags) : IAsyncDisposable
{
    private readonly List<ClusterClient> _clients = [];
    private bool _hasLogin;

    public static ServerProgram Etcd => ServerProgram.Etcd.With("--unsafe-no-fsync", "--log-level=error", "--bcrypt-cost=4");

    public LocalCluster Source { get; } = new(isEtcd ? Etcd : ServerProgram.Raft.With("--bcrypt-cost=4"), sourceSize);

    public LocalStandby Standby { get; } =
        new(ServerProgram.Raft.With(["--bcrypt-cost=4", .. standbyFlags]), standbySize, AgentProcess.ProgramPath);

    public ClusterClient SourceCalls { get => field ??= Connect(Source); private set; }

    public ClusterClient StandbyCalls => field ??= Connect(Standby.Cluster);

    /// <summary>A shell command that kills the source's members, and waits for their end.</summary>
    public string StopCommand => string.Join("; ", Source.Members.Select(static member =>
        $"kill -KILL {member.Process!.Id}; while kill -0 {member.Process.Id} 2> /dev/null; do sleep 0.02; done"));

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public static async Task<long> PutAsync(CallInvoker cluster, string key, string value = "1", long lease = 0) =>
        (await new KV.KVClient(cluster).PutAsync(new() { Key = Bytes(key), Value = Bytes(value), Lease = lease })).Header.Revision;

    public static Task<RangeResponse> ListAsync(ClusterClient cluster, long revision = 0) => cluster.CallAsync(member =>
        new KV.KVClient(member).RangeAsync(new() { Key = Bytes("\0"), RangeEnd = Bytes("\0"), Revision = revision, Serializable = true }));

    public static async Task<string> RejectionAsync(Task request) => (await Assert.ThrowsAsync<RpcException>(() => request)).Status.Detail;

    public static async Task<long> RenewAsync(CallInvoker cluster, long lease)
    {
        using var call = new Lease.LeaseClient(cluster).LeaseKeepAlive();
        await call.RequestStream.WriteAsync(new() { ID = lease });
        return (await call.ResponseStream.ReadAllAsync().FirstAsync()).TTL;
    }

    public static Task AwaitWriteAsync(ClusterClient cluster) =>
        Until.NoProblemAsync("a write", TimeSpan.FromMinutes(1), async _ => await PutAsync(cluster, "probe") > 0 ? null : "no revision");

    public ClusterClient Connect(LocalCluster cluster, (string, string)? user = null)
    {
        var login = (user ?? (_hasLogin ? ("root", "secret") : null)) is { } credentials ? new PasswordLogin(() => credentials) : null;
        _clients.Add(new([.. cluster.Members.Select(member => new MemberChannel(new(member.ClientUrl)) { Login = login })]));
        return _clients[^1];
    }

    public async Task StartSourceAsync()
    {
        Source.StartAll();
        await Task.WhenAll(Source.WaitUntilReadyAsync(), Standby.StartMembersAsync());
        if (!isEtcd && !Source.Program.Options.Contains("--hold-cluster-version"))
            await Source.WaitForLatestVersionAsync();
    }

    /// <summary>Adds the users root and patroni to the source, both with the password secret.</summary>
    public async Task EnableAuthenticationAsync()
    {
        var auth = new Auth.AuthClient(SourceCalls);
        await auth.RoleAddAsync(new() { Name = "root" });
        foreach (var user in (string[])["root", "patroni"])
        {
            await auth.UserAddAsync(new() { Name = user, Password = "secret" });
            await auth.UserGrantRoleAsync(new() { User = user, Role = "root" });
        }

        await auth.AuthEnableAsync(new());
        _hasLogin = true;
        SourceCalls = Connect(Source);
    }

    public Task StartAgentAsync(string? endpoints = null) =>
        Standby.StartAgentAsync(endpoints ?? Source.Endpoints, _hasLogin ? ["--source-user=root:secret"] : []);

    /// <summary>Starts the agent, and waits until a promotion could begin.</summary>
    public async Task FollowAsync(string? endpoints = null)
    {
        await StartAgentAsync(endpoints);
        await WaitAsync("the comparison", static status => status.State.Report.IsCompared);
        await Standby.Cluster.WaitUntilReadyAsync();
    }

    public Task<StandbyStatus> ReadAsync() => StandbyCalls.CallAsync(
        static member => new Protocol.V1.Standby.StandbyClient(member).StatusAsync(new(), deadline: DateTime.UtcNow.AddSeconds(5)));

    public async Task<StandbyStatus> WaitAsync(string condition, Func<StandbyStatus, bool> isTrue)
    {
        StandbyStatus? status = null;
        try
        {
            await Until.TrueAsync(condition, TimeSpan.FromMinutes(2), async () =>
            {
                var read = ReadAsync();
                await ((Task)read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return read.IsCompletedSuccessfully && isTrue(status = await read);
            });
        }
        catch (TimeoutException error)
        {
            Assert.Fail($"{error.Message}\n{status}\n{Standby.Agent.RecentOutput}");
        }

        return status!;
    }

    /// <summary>Waits until the standby has the source's revision, and compares all keys.</summary>
    public async Task<long> AssertCaughtUpAsync()
    {
        var expected = await ListAsync(SourceCalls);
        await WaitAsync("the source's revision", status => status.Header.Revision == expected.Header.Revision);
        Assert.True(expected.Kvs.Equals((await ListAsync(StandbyCalls)).Kvs), "the keys differ");
        return expected.Header.Revision;
    }

    /// <summary>Records a decision without the command, which would wait for the agent.</summary>
    public async Task<StandbyStatus> ChangePhaseAsync(Phase phase)
    {
        var status = await WaitAsync("a response", static _ => true);
        var attempt = status.State.Attempt + (phase == Phase.Requested ? 1u : 0);
        var change = new PhaseChange { Attempt = attempt, Phase = phase, TimeoutMs = 300_000 };
        var request = new StandbyChange { ClusterId = status.Header.ClusterId, Phase = change };
        return await StandbyCalls.CallAsync(member => new Protocol.V1.Standby.StandbyClient(member).ChangeAsync(request));
    }

    /// <summary>As <c>etcdctl alarm disarm</c>.</summary>
    public async Task DisarmAsync()
    {
        var source = new Maintenance.MaintenanceClient(SourceCalls);
        foreach (var alarm in (await source.AlarmAsync(new())).Alarms)
            await source.AlarmAsync(new() { Action = AlarmAction.Deactivate, Alarm = alarm.Alarm, MemberID = alarm.MemberID });
    }

    /// <summary>Starts the stopped etcd, and waits for a read, because its health check fails while it is frozen.</summary>
    public Task RestartFrozenEtcdAsync()
    {
        Source.Restart(Source.Members[0]);
        return Until.NoProblemAsync("etcd serves reads", TimeSpan.FromMinutes(1), async stop =>
        {
            await new KV.KVClient(SourceCalls).RangeAsync(new() { Key = Bytes("probe") }, cancellationToken: stop);
            return null;
        });
    }

    public Task<CommandRun> PromoteAsync(params string[] flags) => PromoteAsync(expected: 0, flags);

    public Task<CommandRun> PromoteAsync(int? expected, params string[] flags) => CommandRun.OfAsync(
        new() { ["ETCDCTL_ENDPOINTS"] = Standby.Cluster.Endpoints, ["ETCDCTL_USER"] = _hasLogin ? "root:secret" : "" },
        ["promote", "--yes", .. flags], expected);

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(static client => client.Dispose());
        await Standby.DisposeAsync();
        await Source.DisposeAsync();
    }
}
