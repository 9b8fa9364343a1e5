// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Differential.Tests.Comparison;
using Raft.Differential.Tests.Requests;
using Raft.Differential.Tests.Servers;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests;

/// <summary>A step for which the servers returned different results.</summary>
/// <param name="Steps">All steps up to the failing step, with etcd's results.</param>
/// <param name="EtcdResult">The result from etcd.</param>
/// <param name="RaftResult">The result from this server.</param>
internal sealed record Difference(IReadOnlyList<string> Steps, string EtcdResult, string RaftResult)
{
    private const int SummaryLineMax = 600;

    /// <summary>Only the failing step and its results, with long lines truncated.</summary>
    public string Summary => string.Join('\n', new[] { Steps[^1], $"etcd: {EtcdResult}", $"raft: {RaftResult}" }
        .Select(line => line.Length > SummaryLineMax ? $"  {line[..SummaryLineMax]} ..." : $"  {line}"));

    public override string ToString() => $"  {string.Join("\n  ", Steps)}\n  etcd: {EtcdResult}\n  raft: {RaftResult}";
}

/// <summary>
/// Sends the same requests to etcd and to this server, and compares the results. Each sequence deletes its data at the end, but the
/// revisions continue to increase. The servers can be reused as long as all their results have matched.
/// </summary>
internal sealed class ServerPair : IAsyncDisposable
{
    private readonly ComparedServer _etcd;
    private readonly ComparedServer _raft;
    private readonly List<string> _trace = [];
    private long _now = 1;
    private bool _hasAuth;

    private ServerPair(ComparedServer etcd, ComparedServer raft) => (_etcd, _raft) = (etcd, raft);

    /// <summary>The number of occurrences of each known difference.</summary>
    public Dictionary<string, int> KnownDifferences { get; } = [];

    /// <summary>The number of compared results.</summary>
    public int Comparisons { get; private set; }

    /// <summary>Called with each step and etcd's result.</summary>
    public Action<string>? OnStep { get; init; }

    /// <summary>Starts etcd and this server with empty data directories.</summary>
    /// <param name="raft">Starts the server to compare with etcd. The default is this server.</param>
    /// <param name="onStep">See <see cref="OnStep"/>.</param>
    public static async Task<ServerPair> StartAsync(Func<Task<LocalCluster>>? raft = null, Action<string>? onStep = null)
    {
        var (etcd, other) = (ComparedServer.ConnectAsync("etcd", TestServers.StartEtcdAsync()), ComparedServer.ConnectAsync(
            "our server", (raft ?? (() => TestServers.StartRaftAsync()))()));
        try
        {
            await Task.WhenAll(etcd, other);
            var pair = new ServerPair(await etcd, await other) { OnStep = onStep };
            // etcd treats negative revisions as compacted only after the first compaction.
            if (await pair.RunStepAsync(new CallStep(new CompactionRequest { Revision = 1 })) is { } difference)
                throw new InvalidOperationException(difference.ToString());
            return pair;
        }
        catch
        {
            foreach (var server in new[] { etcd, other }
                .Where(server => server.IsCompletedSuccessfully)) await server.Result.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs a sequence and deletes its data.</summary>
    /// <returns>
    /// The first difference, or null. After a difference, the pair must not be used again. A server exit counts as a difference.
    /// </returns>
    public async Task<Difference?> RunAsync(IReadOnlyList<SequenceStep> steps)
    {
        _trace.Clear();
        _hasAuth = steps.Any(step => step.User is not null || step is CallStep { Request: AuthEnableRequest });
        try
        {
            foreach (var step in steps)
                if (await RunStepAsync(step) is { } difference) return difference;
            return await CleanUpAsync();
        }
        catch (ServerExitedException exit) when (exit.Server == _etcd.Name)
        {
            return new([.. _trace], exit.Message, "is running");
        }
        catch (ServerExitedException exit)
        {
            return new([.. _trace], "is running", exit.Message);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _etcd.DisposeAsync();
        await _raft.DisposeAsync();
    }

    private async Task<Difference?> RunStepAsync(SequenceStep step)
    {
        // Sync all watchers before a compaction or cancellation. Otherwise, the events that they receive would depend on timing.
        if (step is CallStep { Request: CompactionRequest } or WatchStep { Request.CreateRequest: null }
            && await CatchUpAsync() is { } difference) return difference;
        return step is CallStep call
            ? await CompareAsync(call, server => server.CallAsync(call, _now))
            : await CompareAsync(step, server => server.WatchAsync((WatchStep)step, _now));
    }

    private async Task<Difference?> CompareAsync(SequenceStep step, Func<ComparedServer, Task<RpcResult>> runAsync)
    {
        var running = runAsync(_raft);
        var etcd = await runAsync(_etcd);
        var raft = await running;
        Comparisons++;
        Note($"{step} -> {etcd}");
        if (etcd.Message?.Descriptor.FindFieldByName("header")?.Accessor.GetValue(etcd.Message) is ResponseHeader header
            && step is CallStep)
            _now = Math.Max(_now, header.Revision);
        if (etcd.Equals(raft)) return null;
        var request = (step as CallStep)?.Request ?? ((WatchStep)step).Request;
        if (KnownDifference.Find(request, etcd, raft) is not { } name) return new([.. _trace], etcd.ToString(), raft.ToString());
        KnownDifferences[name] = KnownDifferences.GetValueOrDefault(name) + 1;
        return null;
    }

    /// <summary>
    /// Waits until all watchers are synced. etcd does not send a progress notification to a new watcher before the next change, so this
    /// method writes a key.
    /// </summary>
    private async Task<Difference?> CatchUpAsync()
    {
        if (!_etcd.HasStreams) return null;
        if (_hasAuth && await RunStepAsync(new CallStep(AuthRequests.CreateLogin(AuthRequests.Root))) is { } rejected) return rejected;
        var before = _now;
        if (await RunStepAsync(
            new CallStep(new PutRequest { Key = KvRequests.Bytes("fence") }, _hasAuth ? AuthRequests.Root : null)) is { } difference)
            return difference;
        return _now > before ? await WaitForWatchersAsync(isEnd: false) : null;
    }

    private async Task<Difference?> WaitForWatchersAsync(bool isEnd)
    {
        var waiting = _raft.WaitForWatchersAsync(_now, isEnd);
        var etcd = await _etcd.WaitForWatchersAsync(_now, isEnd);
        var raft = await waiting;
        return etcd == raft
            ? null
            : new([.. _trace, "wait until all watchers are synced"], etcd ?? "all are synced", raft ?? "all are synced");
    }

    /// <summary>Disables authentication, and deletes alarms, leases, keys, users and roles. These requests are compared too.</summary>
    private async Task<Difference?> CleanUpAsync()
    {
        Note("-- end of the sequence; the following requests delete its data");
        foreach (var request in Ending(_hasAuth))
            if (await RunStepAsync(new CallStep(request, AuthRequests.Root)) is { } difference) return difference;

        foreach (var listing in Listings(_hasAuth))
        {
            var response = await _etcd.CallAsync(new CallStep(listing), _now);
            foreach (var removal in Removals(response.Message))
                if (await RunStepAsync(new CallStep(removal)) is { } difference) return difference;
        }

        if (await RunStepAsync(
            new CallStep(new DeleteRangeRequest { Key = KvRequests.Bytes("\0"), RangeEnd = KvRequests.Bytes("\0") })) is { } left)
            return left;
        // The revision must exceed the start revisions of all watchers, and each watcher with a valid range must receive an event.
        for (var i = 0; i <= WatchRequests.FutureRevisionsMax; i++)
            if (await RunStepAsync(new CallStep(new PutRequest { Key = KvRequests.Bytes("a") })) is { } difference) return difference;
        if (await RunStepAsync(new CallStep(new DeleteRangeRequest { Key = KvRequests.Bytes("a") })) is { } last) return last;
        if (await WaitForWatchersAsync(isEnd: true) is { } unsettled) return unsettled;
        return await CompareStreamsAsync();
    }

    private async Task<Difference?> CompareStreamsAsync()
    {
        var (etcd, raft) = (await _etcd.CloseStreamsAsync(), await _raft.CloseStreamsAsync());
        _etcd.StartSequence();
        _raft.StartSequence();
        Comparisons += etcd.Count;
        for (var i = 0; i < Math.Max(etcd.Count, raft.Count); i++)
        {
            var (expected, actual) = (etcd.ElementAtOrDefault(i) ?? "no watcher", raft.ElementAtOrDefault(i) ?? "no watcher");
            if (expected != actual) return new([.. _trace, "compare the events of all watchers"], expected, actual);
        }

        return null;
    }

    private static IEnumerable<IMessage> Ending(bool hasAuth)
    {
        if (hasAuth)
        {
            yield return AuthRequests.CreateLogin(AuthRequests.Root);
            yield return new AuthDisableRequest();
        }

        foreach (var member in new[] { 0UL, Placeholders.NoMember, Placeholders.OwnMember })
        {
            foreach (var kind in new[] { AlarmType.Nospace, AlarmType.Corrupt })
                yield return new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = kind, MemberID = member };
        }
    }

    private static IEnumerable<IMessage> Listings(bool hasAuth) =>
        hasAuth ? [new LeaseLeasesRequest(), new AuthUserListRequest(), new AuthRoleListRequest()] : [new LeaseLeasesRequest()];

    private static IEnumerable<IMessage> Removals(IMessage? listed) => listed switch
    {
        LeaseLeasesResponse leases => leases.Leases.Select(lease => new LeaseRevokeRequest { ID = lease.ID }),
        AuthUserListResponse users => users.Users.Select(user => new AuthUserDeleteRequest { Name = user }),
        AuthRoleListResponse roles => roles.Roles.Select(role => new AuthRoleDeleteRequest { Role = role }),
        _ => [],
    };

    private void Note(string line)
    {
        _trace.Add(line);
        OnStep?.Invoke(line);
    }
}
