// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Raft.Linearizability;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Checks;
using Raft.Robustness.Tests.Faults;
using Raft.Robustness.Tests.Testbed;
using Raft.Robustness.Tests.Workload;
using Raft.Robustness.Tests.Workload.Lists;

namespace Raft.Robustness.Tests;

/// <summary>
/// Runs clients against a cluster of real processes while faults are injected. While a single member has a fault, the others must accept
/// writes. After each round, all faults are healed. Then all clients must be served within a time limit, abandoned leases must expire, all
/// members must have the same data, no member may have exited unexpectedly, and the responses, events and lists must be consistent.
/// </summary>
internal sealed class RobustnessRun(TestbedCluster cluster, TestbedSetup setup, Action<string> report)
{
    private const int Clients = 13;
    private static readonly TimeSpan RecoveryTimeout = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan ProgressTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PauseBetweenFaults = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan GenerationDuration = TimeSpan.FromSeconds(10);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly List<string> _violations = [];
    private IReadOnlyList<Operation> _openOperations = [];

    public RunTotals Totals { get; } = new();

    /// <summary>Runs the given rounds.</summary>
    /// <exception cref="RobustnessException">A check has failed.</exception>
    public async Task RoundsAsync(IReadOnlyList<IReadOnlyList<IReadOnlyList<PlannedFault>>> rounds)
    {
        for (var round = 0; round < rounds.Count; round++)
            await RoundAsync(round, rounds[round]);
    }

    /// <summary>Runs a round with the given faults.</summary>
    /// <exception cref="RobustnessException">A check has failed.</exception>
    public async Task RoundAsync(int round, IReadOnlyList<IReadOnlyList<PlannedFault>> steps)
    {
        report($"round {round}: {string.Join("; ", steps.Select(step => string.Join(" with ", step)))}");
        var (seed, firstRevision) = (setup.Seed, await RevisionAsync());
        var history = new History();
        using var stopping = new CancellationTokenSource();
        var started = _clock.Elapsed;
        string Generation() => $"{round}.{(int)((_clock.Elapsed - started) / GenerationDuration)}";
        var listed = new ListedKeys(round, new Random(seed + round));
        var clients = Enumerable.Range(0, Clients)
            .Select(number => new RecordingClient(
                number, seed + number, cluster.All, history, _clock, ReportViolation, number == Clients - 1 ? listed : null)).ToList();
        using var goClient = new GoClient(cluster.All, history, _clock, ReportViolation);
        await using var backgroundClients = new BackgroundClients(seed + Clients, cluster.All, firstRevision, _clock, ReportViolation);
        await using var caches = new CachingClients(setup, cluster.All, listed.Range, firstRevision, ReportViolation);
        await using var starts = new StartCheck(cluster.All, () => backgroundClients.Revision, ReportViolation);
        try
        {
            var restarting = cluster.RestartExitedMembersAsync(stopping.Token);
            var working = clients
                .Select(client => Task.Run(() => client.WorkAsync(Generation, stopping.Token)))
                .Append(goClient.WorkAsync(round, Clients, seed, stopping.Token))
                .Append(backgroundClients.HoldLeasesAsync(stopping.Token)).ToList();
            try
            {
                await Task.Delay(PauseBetweenFaults);
                foreach (var step in steps)
                {
                    await Task.WhenAll(step.Select(fault => InjectAsync(fault, isAlone: step.Count == 1)));
                    await Task.Delay(PauseBetweenFaults);
                    if (cluster.UnexpectedExits is [var exit, ..])
                        throw new RobustnessException(exit);
                }
                await HealAsync(clients);
            }
            finally
            {
                await stopping.CancelAsync();
                await Task.WhenAll([.. working, restarting]);
            }
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }

        if (goClient.Notifications == 0)
            ReportViolation("the Go client has received no progress notification");
        await WaitForLeaseExpiryAsync();
        var lastRevision = await CompareMembersAsync();
        foreach (var member in setup.HasQuotas ? cluster.Members : [])
        {
            if (await QuotaCheck.FindDriftAsync(member) is { } drift)
                ReportViolation(drift);
        }
        if (!await backgroundClients.WaitForRevisionAsync(lastRevision, new ActiveTimeout(ProgressTimeout)))
            ReportViolation(
                $"not every watcher has received all events up to revision {lastRevision}: {backgroundClients}\n{await DescribeAsync()}");
        if (await caches.FindLaggingAsync(lastRevision, new ActiveTimeout(ProgressTimeout)) is { } lagging)
            ReportViolation($"a cache was not compared with a list of revision {lastRevision}: {lagging}\n{await DescribeAsync()}");
        report($"  {caches}; {starts}");
        if (cluster.UnexpectedExits.Concat(_violations).ToList() is { Count: > 0 } violations)
            throw new RobustnessException(string.Join('\n', violations));
        Check(history.Operations, firstRevision, backgroundClients, lastRevision);
        await DeleteAsync(listed.Range);
    }

    /// <summary>Keeps the lists of a long run from filling the volumes.</summary>
    private Task DeleteAsync(RangeRequest range) => cluster.CallAnyMemberAsync(new ActiveTimeout(ProgressTimeout), async member =>
        await member.KeyValue.DeleteRangeAsync(new() { Key = range.Key, RangeEnd = range.RangeEnd }, deadline: TestbedCluster.Deadline(5)));

    private void ReportViolation(string violation)
    {
        lock (_violations)
            _violations.Add(violation);
    }

    private async Task InjectAsync(PlannedFault planned, bool isAlone)
    {
        if (planned.Fault.CutsPower && cluster.LoopProblem is not null)
        {
            report($"  {planned.Fault.Name}: skipped");
            return;
        }

        // An earlier fault may have left the cluster without a member to spare.
        var members = cluster.Members;
        var hasMajority = isAlone && planned.Fault.SparesMajority && members.Count >= TestbedCluster.Size
            && !members.Exists(member => member.Disk.IsDamaged) && await MajorityCheck.FindBlockedAsync(members) is null;
        var target = planned.TargetsLeader ? await cluster.FindLeaderAsync() : null;
        var context = new FaultContext(cluster, target ?? members[planned.MemberNumber % members.Count], planned.Strength);
        report(
            $"  {planned.Fault.Name}: {context.Target.Name}{(target is null ? "" : ", the leader,")} for "
            + $"{planned.Duration.TotalSeconds:F1} s");
        Totals.CountFault(planned.Fault);
        await TryAsync(planned.Fault, planned.Fault.Inject, context);
        await Task.Delay(planned.Duration);
        if (hasMajority && await MajorityCheck.FindBlockedAsync(context.Others) is { } blocked)
            ReportViolation(
                $"{blocked.Name} has accepted no write for {MajorityCheck.Seconds} s, although only {context.Target.Name} has a fault "
                + $"({planned.Fault.Name})\n{await DescribeAsync()}");
        await TryAsync(planned.Fault, planned.Fault.Heal, context);
    }

    /// <summary>
    /// Injects or heals a fault. Failures are tolerated, because another fault may interfere and the cluster is restored at the end of the
    /// round.
    /// </summary>
    private async Task TryAsync(Fault fault, Func<FaultContext, Task> action, FaultContext context)
    {
        try
        {
            await action(context);
        }
        catch (Exception failure) when (failure is TimeoutException or RpcException)
        {
            report($"  {fault.Name} did not complete: {failure.Message}");
        }
    }

    /// <summary>Restores all members, and waits until every client has received a response.</summary>
    private async Task HealAsync(IReadOnlyList<RecordingClient> clients)
    {
        await cluster.RecoverAsync(new ActiveTimeout(RecoveryTimeout));
        var healedAt = _clock.Elapsed;
        var served = clients.Where(client => client.PinnedTo is not { } member || cluster.Members.Contains(member)).ToList();
        var timeout = new ActiveTimeout(ProgressTimeout);
        while (served.Any(client => client.LastResponse < healedAt.Ticks / TimeSpan.TicksPerMicrosecond))
        {
            if (timeout.HasExpired)
                throw new RobustnessException(
                    $"not every client was served within {ProgressTimeout.TotalSeconds} s after the end of all "
                    + $"faults\n{await DescribeAsync()}");
            await Task.Delay(50);
        }
        var gap = _clock.Elapsed - healedAt;
        Totals.Recover(gap);
        report($"  all clients were served {gap.TotalSeconds:F1} s after the end of all faults");
        await Task.Delay(PauseBetweenFaults);
    }

    /// <summary>Waits until all leases and their keys have expired. The lease holders must already have stopped.</summary>
    private async Task WaitForLeaseExpiryAsync()
    {
        var timeout = new ActiveTimeout(ProgressTimeout);
        var remaining = "";
        do
        {
            if (timeout.HasExpired)
                throw new RobustnessException(
                    $"abandoned leases did not expire within {ProgressTimeout.TotalSeconds} s: {remaining}\n{await DescribeAsync()}");
            await Task.Delay(100);
            await cluster.CallAnyMemberAsync(timeout, async member =>
            {
                var keys =
                    new RangeRequest { Key = ByteString.CopyFromUtf8(LeaseHistoryChecker.Prefix), RangeEnd = ByteString.CopyFromUtf8("lease0") };
                var leases = await member.Leases.LeaseLeasesAsync(new LeaseLeasesRequest(), deadline: TestbedCluster.Deadline(2));
                var found = await member.KeyValue.RangeAsync(keys, deadline: TestbedCluster.Deadline(2));
                remaining = string.Join(
                    ", ",
                    leases.Leases
                        .Select(lease => $"{lease.ID}")
                        .Concat(found.Kvs.Select(pair => $"{pair.Key.ToStringUtf8()} of lease {pair.Lease}")));
            });
        }
        while (remaining.Length > 0);
    }

    private async Task<long> CompareMembersAsync()
    {
        var revision = await RevisionAsync();
        var timeout = new ActiveTimeout(ProgressTimeout);
        while (true)
        {
            var responses = await Task.WhenAll(
                cluster.Members.Select(async member => (Member: member, Status: await TestbedCluster.StatusAsync(member))));
            if (responses.All(response => response.Status?.Header.Revision >= revision))
                break;
            if (timeout.HasExpired)
                throw new RobustnessException($"not every member has reached revision {revision}\n{await DescribeAsync()}");
            await Task.Delay(100);
        }

        var hashes = new Dictionary<string, HashKVResponse>();
        foreach (var member in cluster.Members)
            hashes[member.Name] = await member.Maintenance.HashKVAsync(
                new HashKVRequest { Revision = revision }, deadline: TestbedCluster.Deadline(10));
        if (hashes.Values.Select(hash => (hash.Hash, hash.CompactRevision)).Distinct().Count() > 1)
            throw new RobustnessException(
                $"the members have different data at revision {revision}: "
                + $"{string.Join(", ", hashes.Select(hash => $"{hash.Key} {hash.Value.Hash:x8}"))}");
        return revision;
    }

    private void Check(IReadOnlyList<Operation> operations, long firstRevision, BackgroundClients backgroundClients, long lastRevision)
    {
        // A write with an unknown outcome may take effect in the next round.
        var history = _openOperations.Concat(operations).ToList();
        _openOperations = [.. operations.Where(operation => operation.Response is null)];
        Totals.Count(operations);
        var watch = Stopwatch.StartNew();
        var (violation, leaseOperations) = backgroundClients.Check(history, firstRevision, lastRevision);
        if (violation is not null)
            throw new RobustnessException(violation);
        var verdicts = new[] { RevisionChecker.Check(
            [.. history, .. leaseOperations], firstRevision), LinearizabilityChecker.Check(history) };
        report(
            $"  {operations.Count} operations, {_openOperations.Count} with unknown outcomes; {backgroundClients}; checked in "
            + $"{watch.Elapsed.TotalSeconds:F1} s");
        Totals.Count(backgroundClients);
        foreach (var verdict in verdicts)
        {
            if (verdict is Verdict.Broken broken)
                throw new RobustnessException(broken.Violation.ToString());
            if (verdict is Verdict.Undecided undecided)
                Totals.AddUndecided(undecided.Reason);
        }
    }

    private async Task<long> RevisionAsync()
    {
        long revision = 0;
        await cluster.CallAnyMemberAsync(new ActiveTimeout(ProgressTimeout), async member =>
        {
            var any = new RangeRequest { Key = ByteString.CopyFromUtf8("any") };
            revision = (await member.KeyValue.RangeAsync(any, deadline: TestbedCluster.Deadline(2))).Header.Revision;
        });
        return revision;
    }

    private async Task<string> DescribeAsync()
    {
        var responses = await Task.WhenAll(
            cluster.Members
                .Select(
                    async member =>
                        $"{member.Name}: {await TestbedCluster.StatusAsync(member)}\n    {string.Join("\n    ", member.GetRecentOutput())}"));
        return string.Join('\n', responses);
    }
}

/// <summary>Thrown when the datastore violates one of its guarantees.</summary>
internal sealed class RobustnessException(string message) : Exception(message);
