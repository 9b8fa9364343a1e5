// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Robustness.Tests.Testbed;

/// <summary>The cluster under test. It performs one membership change at a time.</summary>
internal sealed class TestbedCluster : IAsyncDisposable
{
    /// <summary>The number of voters when no membership change is in progress.</summary>
    public const int Size = 3;

    private const int Places = 4;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    private readonly BridgeNetwork _network;
    private readonly Action<string> _report;
    private readonly HashSet<TestbedMember> _expectedToExit = [];

    private TestbedCluster(BridgeNetwork network, IReadOnlyList<TestbedMember> members, Action<string> report)
    {
        _network = network;
        All = members;
        _report = report;
    }

    public BridgeNetwork Network => _network;

    /// <summary>All members, including those that are not currently in the cluster.</summary>
    public IReadOnlyList<TestbedMember> All { get; }

    /// <summary>The members of the cluster, including one that is being added. The newest is last.</summary>
    public ImmutableList<TestbedMember> Members { get; private set; } = [];

    /// <summary>Why this machine cannot simulate power failures, or null.</summary>
    public string? LoopProblem => All.Select(member => member.Disk.LoopProblem).FirstOrDefault(problem => problem is not null);

    /// <summary>A member that can be added.</summary>
    public TestbedMember Spare => All.FirstOrDefault(place => !Members.Contains(place))
        ?? throw new TimeoutException("an earlier removal has not completed in time");

    /// <summary>Descriptions of member exits that no injected fault explains.</summary>
    public List<string> UnexpectedExits { get; } = [];

    public static async Task<TestbedCluster> StartAsync(TestbedSetup setup, string logFolder, Action<string> report)
    {
        var network = await BridgeNetwork.CreateAsync();
        try
        {
            var library = $"{network.Folder}/fault-shim.so";
            await FaultShim.CompileAsync(library);
            var places = Enumerable.Range(0, Places).ToList();
            var access = setup.HasTls ? new TestbedAccess(network.Folder, [.. places.Select(network.AddressOf)]) : null;
            var cluster = new TestbedCluster(
                network, [.. places.Select(index => new TestbedMember(index, network, setup, access, library, logFolder))], report);
            foreach (var member in cluster.All)
            {
                await network.ConnectAsync(member.Index);
                if (setup.DataFolder is null)
                    await member.Disk.MountAsync();
                else
                    Directory.CreateDirectory($"{setup.DataFolder}/{member.Name}");
            }
            cluster.Members = [.. cluster.All.Take(Size)];
            cluster.Members.ForEach(member => member.Start(isNewCluster: true, cluster.InitialCluster()));
            await cluster.WaitForLeaderAsync(ActiveTimeout.OfSeconds(120));
            if (setup.HasPreviousRelease)
                await cluster.UpgradeFirstMemberAsync();
            if (setup.HasUsers)
                await TestbedAccess.EnableUsersAsync(cluster);
            return cluster;
        }
        catch
        {
            await network.RemoveAsync();
            throw;
        }
    }

    public static DateTime Deadline(int seconds) => DateTime.UtcNow.AddSeconds(seconds);

    /// <summary>Returns the leader with the highest term, as reported by the running members, or null.</summary>
    public async Task<TestbedMember?> FindLeaderAsync()
    {
        var responses = await Task.WhenAll(Members.Select(async member => (Member: member, Status: await StatusAsync(member))));
        var leader = responses
            .Select(response => response.Status).OfType<StatusResponse>()
            .Where(status => status.Leader > 0).MaxBy(status => status.RaftTerm)?.Leader;
        return responses.FirstOrDefault(response => leader is not null && response.Status?.Header.MemberId == leader).Member;
    }

    /// <summary>The status of a member, or null if it does not respond.</summary>
    public static async Task<StatusResponse?> StatusAsync(TestbedMember member)
    {
        try
        {
            return await member.Maintenance.StatusAsync(new StatusRequest(), deadline: DateTime.UtcNow + RequestTimeout);
        }
        catch (RpcException)
        {
            return null;
        }
    }

    /// <summary>Waits for a leader.</summary>
    /// <exception cref="TimeoutException">No leader was elected in time.</exception>
    public async Task<TestbedMember> WaitForLeaderAsync(ActiveTimeout timeout)
    {
        while (!timeout.HasExpired)
        {
            if (await FindLeaderAsync() is { } leader)
                return leader;
            await Task.Delay(100);
        }
        throw new TimeoutException("the cluster has not elected a leader in time");
    }

    /// <summary>
    /// Sets whether a fault may cause this member to exit. <see cref="RestartExitedMembersAsync"/> then restarts the member without
    /// reporting a problem.
    /// </summary>
    public void ExpectExit(TestbedMember member, bool isExpected)
    {
        lock (_expectedToExit)
            _ = isExpected ? _expectedToExit.Add(member) : _expectedToExit.Remove(member);
    }

    /// <summary>Whether all voters are present and intact, so that the cluster can afford to lose the data of one.</summary>
    public async Task<bool> IsCompleteAsync(ActiveTimeout timeout)
    {
        var voters = 0;
        await CallAnyMemberAsync(timeout, async member => voters = (await ListAsync(member)).Count(listed => !listed.IsLearner));
        return voters >= Size && !Members.Exists(member => member.Disk.IsDamaged);
    }

    /// <summary>Acts as a supervisor: restarts members that have exited, until the token is canceled.</summary>
    public async Task RestartExitedMembersAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            foreach (var member in Members.Where(member => member.UnexpectedExitCode is not null))
            {
                var isExpected = false;
                lock (_expectedToExit)
                    isExpected = _expectedToExit.Contains(member);
                if (!isExpected)
                    UnexpectedExits.Add(
                        $"{member.Name} exited with code {member.UnexpectedExitCode}:\n    "
                        + $"{string.Join("\n    ", member.GetRecentOutput())}");
                _report($"{member.Name} exited with code {member.UnexpectedExitCode} and is restarted");
                member.Restart();
            }
            await Task.Delay(500, CancellationToken.None);
        }
    }

    /// <summary>
    /// Adds an empty member as a learner and promotes it. If this method fails, <see cref="RecoverAsync"/> completes the membership change.
    /// </summary>
    public async Task AddAsync(TestbedMember added, ActiveTimeout timeout)
    {
        await CallAnyMemberAsync(timeout, async member =>
        {
            if (await FindAsync(member, added) is null)
                await member.Cluster.MemberAddAsync(new MemberAddRequest { IsLearner = true, PeerURLs = { added.PeerUrl } }, Options());
        });
        await added.KillAsync(); // A concurrent fault may have restarted it after its removal.
        added.Disk.Wipe();
        Members = Members.Add(added);
        // The member exits if it cannot reach its peers to learn its identity.
        ExpectExit(added, true);
        added.Start(isNewCluster: false, InitialCluster());
        await PromoteAsync(added, timeout);
        ExpectExit(added, false);
    }

    public Task PromoteAsync(TestbedMember learner, ActiveTimeout timeout) => CallAnyMemberAsync(timeout, async member =>
    {
        if (await FindAsync(member, learner) is { IsLearner: true } known)
            await member.Cluster.MemberPromoteAsync(new MemberPromoteRequest { ID = known.ID }, Options());
    }, except: learner);

    /// <summary>Removes a member from the cluster, then stops its process and deletes its data.</summary>
    public async Task RemoveAsync(TestbedMember removed, ActiveTimeout timeout)
    {
        ExpectExit(removed, true);
        await CallAnyMemberAsync(timeout, async member =>
        {
            if (await FindAsync(member, removed) is { } known)
                await member.Cluster.MemberRemoveAsync(new MemberRemoveRequest { ID = known.ID }, Options());
        }, except: removed);
        Members = Members.Remove(removed);
        await removed.KillAsync();
        removed.Disk.Wipe();
        ExpectExit(removed, false);
    }

    /// <summary>Completes pending membership changes and restores the initial number of voters once all faults are healed.</summary>
    public async Task RecoverAsync(ActiveTimeout timeout)
    {
        foreach (var member in All)
            await member.HealAsync();
        foreach (var member in Members.Where(member => !member.IsRunning))
            member.Restart();

        foreach (var damaged in Members.Where(member => member.Disk.IsDamaged))
            await RemoveAsync(damaged, timeout);

        IReadOnlyList<Protocol.Etcd.Member> known = [];
        await CallAnyMemberAsync(timeout, async member => known = await ListAsync(member));
        foreach (var candidate in All)
        {
            var entry = known.FirstOrDefault(member => member.PeerURLs.Contains(candidate.PeerUrl));
            if (entry is null && Members.Contains(candidate))
                await RemoveAsync(candidate, timeout);
            else if (entry is { Name: "" } && !Members.Contains(candidate))
                await AddAsync(candidate, timeout);
            else if (entry is { IsLearner: true })
                await PromoteAsync(candidate, timeout);
            ExpectExit(candidate, false);
        }
        foreach (var candidate in All.Where(candidate => !Members.Contains(candidate)))
        {
            if (Members.Count < Size)
                await AddAsync(candidate, timeout);
        }
        while (Members.Count > Size)
            await RemoveAsync(Members[^1], timeout);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var member in All)
            await member.DisposeAsync();
        await _network.RemoveAsync();
    }

    /// <summary>Retries a request on each member in turn until it succeeds.</summary>
    public async Task CallAnyMemberAsync(ActiveTimeout timeout, Func<TestbedMember, Task> send, TestbedMember? except = null)
    {
        RpcException? last = null;
        while (!timeout.HasExpired)
        {
            foreach (var member in Members.Where(member => member != except))
            {
                try
                {
                    await send(member);
                    return;
                }
                catch (RpcException error)
                {
                    last = error;
                }
            }
            await Task.Delay(200);
        }
        throw new TimeoutException($"no member has accepted the request in time; last error: {last?.Status.Detail}");
    }

    /// <summary>All founders must run one release, and reach its cluster version before one of them is upgraded.</summary>
    private async Task UpgradeFirstMemberAsync()
    {
        foreach (var member in Members)
        {
            await Until.TrueAsync(
                $"member {member.Name} has the version of its release",
                async () => await StatusAsync(member) is not null && await member.HasLatestVersionAsync());
        }

        await Members[0].KillAsync();
        Members[0].Start(isNewCluster: false, InitialCluster());
        await WaitForLeaderAsync(ActiveTimeout.OfSeconds(120));
    }

    private static async Task<Protocol.Etcd.Member?> FindAsync(TestbedMember member, TestbedMember wanted) =>
        (await ListAsync(member)).FirstOrDefault(listed => listed.PeerURLs.Contains(wanted.PeerUrl));

    private static async Task<IReadOnlyList<Protocol.Etcd.Member>> ListAsync(TestbedMember member) =>
        (await member.Cluster.MemberListAsync(new MemberListRequest { Linearizable = true }, Options())).Members;

    private static CallOptions Options() => new(deadline: DateTime.UtcNow + RequestTimeout);

    private string InitialCluster() => string.Join(',', Members.Select(member => $"{member.Name}={member.PeerUrl}"));
}
