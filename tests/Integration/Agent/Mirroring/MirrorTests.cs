// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.Logging.Abstractions;
using Raft.Agent.Members;
using Raft.Agent.Mirroring;
using Raft.Agent.Tests.Harness;
using Raft.Protocol.Etcd;
using static Raft.Agent.Tests.Mirroring.MirroredClusters;

namespace Raft.Agent.Tests.Mirroring;

[Trait("Needs", "programs")]
public sealed class MirrorTests
{
    private const int TransactionKeys = 2;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Scenario", "R3")]
    public async Task Mirrors_transactions_atomically_under_load_and_cuts_over()
    {
        var (members, keys, seconds) = ScenarioSize.Select(small: (1, 1_500, 3), full: (3, 10_000, 30));
        await using var clusters = new MirroredClusters(members);
        await clusters.StartAsync();
        await clusters.FillAsync(keys);
        var load = WriteAsync(clusters, keys, seconds);

        long copied;
        await using (var first = new RunningMirror(clusters.Follow))
        {
            await first.WaitForRevisionAsync(1);
            copied = (await clusters.TargetKeys.RangeAsync(new() { Key = Bytes("a") })).Header.Revision;
        }

        long revision;
        await using (var second = new RunningMirror(clusters.Follow))
        {
            await load;
            revision = await clusters.PutAsync(["key/0", "key/1"], "last");
            var lag = Stopwatch.StartNew();
            await second.WaitForRevisionAsync(revision);
            TestContext.Current.TestOutputHelper!.WriteLine($"The lag reached 0 after {lag.Elapsed.TotalSeconds:0.0} s.");
        }

        await clusters.AssertEqualAsync(end: "r");
        var events = await ReadEventsAsync(clusters.TargetCalls, copied + 1);
        var original = await ReadEventsAsync(clusters.SourceCalls, 1);
        Assert.Equal(original.TakeLast(events.Count).Select(e => (e.Kv.Key, e.Kv.Value)), events.Select(e => (e.Kv.Key, e.Kv.Value)));
        Assert.All(events.CountBy(e => (e.Kv.Value, e.Kv.ModRevision)), transaction => Assert.Equal(TransactionKeys, transaction.Value));

        await RunningMirror.CompleteAsync(clusters.Cutover);
        await clusters.AssertEqualAsync();
        var stale = clusters.TargetKeys.RangeAsync(new() { Key = Bytes("a"), Revision = revision + 1 }).ResponseAsync;
        Assert.Contains("compacted", (await Assert.ThrowsAsync<RpcException>(() => stale)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Splits_only_oversized_revisions_and_recovers_from_a_compaction()
    {
        await using var clusters = new MirroredClusters();
        await clusters.StartAsync();
        await using (var mirror = new RunningMirror(clusters.Follow))
        {
            await mirror.WaitForRevisionAsync(1);
            await clusters.FillAsync(1_200);
            await clusters.SourceKeys.DeleteRangeAsync(new() { Key = Bytes("key/"), RangeEnd = Bytes("key0") });
            Assert.Equal(1, (await mirror.WaitForRevisionAsync(await clusters.PutAsync(["a", "b", "c", "p"]))).SplitRevisions);
        }

        // etcd sends this backlog in fragments, one of which ends within a revision.
        await clusters.PutAsync(["large/1", "large/2"], new string('x', 700_000));
        var revision = await clusters.PutAsync(["large/3", "large/4", "large/5"], new string('y', 400_000));
        await using (var mirror = new RunningMirror(clusters.Follow))
            await mirror.WaitForRevisionAsync(revision);
        await clusters.AssertEqualAsync(end: "r");
        var large = await clusters.TargetKeys.RangeAsync(new() { Key = Bytes("large/3"), RangeEnd = Bytes("m"), KeysOnly = true });
        Assert.Single(large.Kvs.DistinctBy(pair => pair.ModRevision));

        await clusters.SourceKeys.DeleteRangeAsync(new() { Key = Bytes("c"), RangeEnd = Bytes("q") });
        revision = await clusters.PutAsync(["a", "d"], "2");
        await clusters.SourceKeys.CompactAsync(new() { Revision = revision });
        await using (var mirror = new RunningMirror(clusters.Follow))
            await mirror.WaitForRevisionAsync(revision);
        await clusters.AssertEqualAsync(end: "r");
    }

    [Fact]
    public async Task Copies_in_one_attempt_although_the_source_changes_and_compacts_after_each_page()
    {
        await using var clusters = new MirroredClusters();
        await clusters.StartAsync();
        await clusters.FillAsync(1_000);
        await new Lease.LeaseClient(clusters.SourceCalls).LeaseGrantAsync(new() { ID = 7, TTL = 3600 });
        var pages = 0;
        var source = clusters.SourceCalls.Intercept(new Before(IsLaterPage, async () =>
        {
            // One key of each kind has been copied already, and one has not.
            var (revision, suffix) = (await clusters.PutAsync(["key/0", "key/999"], $"{pages}", lease: 7 * (pages % 2)), $"{pages++}");
            await clusters.PutAsync([$"key/1{suffix}", $"key/9{suffix}"], lease: 7);
            await clusters.SourceKeys.DeleteRangeAsync(new() { Key = Bytes($"key/10{suffix}") });
            await clusters.SourceKeys.CompactAsync(new() { Revision = revision });
        }));

        await new MirrorAttempt(
            clusters.Cutover, clusters.SourceMembers, new(source, Stop), new(clusters.TargetCalls, Stop), _ => { }, NullLogger.Instance)
            .RunAsync(Stop);

        // The pages double in size from 16 keys, and the first is not counted. A second attempt would add a page.
        Assert.Equal(5, pages);
        await clusters.AssertEqualAsync();
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task Splits_a_revision_that_exceeds_the_memory_bound_of_the_target()
    {
        await using var clusters = new MirroredClusters();
        await clusters.StartAsync();
        await using var mirror = new RunningMirror(clusters.Follow);
        foreach (var number in Enumerable.Range(0, 20))
        {
            var keys = Enumerable.Range(0, 50).Select(key => $"large/{number}/{key}".PadRight(4_000));
            await mirror.WaitForRevisionAsync(await clusters.PutAsync([.. keys]));
        }

        await clusters.SourceKeys.DeleteRangeAsync(new() { Key = Bytes("large/"), RangeEnd = Bytes("large0") });

        Assert.Equal(1, (await mirror.WaitForRevisionAsync(await clusters.PutAsync(["a"]))).SplitRevisions);
        await clusters.AssertEqualAsync(end: "r");
    }

    [Fact]
    public async Task Copies_leases_and_users_despite_lost_responses_and_never_writes_after_the_cutover()
    {
        await using var clusters = new MirroredClusters();
        await clusters.StartAsync();
        await clusters.FillAsync(1_100);
        await new Lease.LeaseClient(clusters.SourceCalls).LeaseGrantAsync(new() { ID = 7, TTL = 3600 });
        await new Lease.LeaseClient(clusters.SourceCalls).LeaseGrantAsync(new() { ID = 8, TTL = 1800 });
        await clusters.PutAsync(["leased"], lease: 7);
        await AddUsersAsync(clusters);

        var lost = new HashSet<(string Method, int Number)>();
        await Until.TrueAsync("an attempt loses no response", TimeSpan.FromMinutes(3), async () =>
        {
            var target = new ClusterCalls(clusters.TargetCalls.Intercept(new ResponseLoss(lost)), Stop);
            var attempt = new MirrorAttempt(
                clusters.Cutover, clusters.SourceMembers, new(clusters.SourceCalls, Stop), target, _ => { }, NullLogger.Instance);
            var error = await Record.ExceptionAsync(() => attempt.RunAsync(Stop));
            Assert.True(error is null or TimeoutException, error?.ToString());
            return error is null;
        });

        await clusters.AssertEqualAsync();
        Assert.Equal(1800, (await new Lease.LeaseClient(clusters.TargetCalls).LeaseTimeToLiveAsync(new() { ID = 8 })).GrantedTTL);
        var auth = new Auth.AuthClient(clusters.TargetCalls);
        Assert.Equal("app", Assert.Single((await auth.UserGetAsync(new() { Name = "app" })).Roles));
        Assert.Equal(Bytes("app0"), Assert.Single((await auth.RoleGetAsync(new() { Role = "app" })).Perm).RangeEnd);

        var revision = (await clusters.TargetKeys.PutAsync(new() { Key = Bytes("new") })).Header.Revision;
        await clusters.Source.Members[0].Process!.KillAsync();
        Assert.Equal(["app", "root"], (await RunningMirror.CompleteAsync(clusters.Follow)).UsersWithoutPassword);
        Assert.Equal(revision, (await clusters.TargetKeys.RangeAsync(new() { Key = Bytes("new") })).Header.Revision);
    }

    [Theory]
    [InlineData("app")]
    [InlineData("root")]
    public async Task Copies_a_prefix_using_password_authentication_and_reports_users_without_passwords(string user)
    {
        await using var clusters = new MirroredClusters();
        await clusters.StartAsync();
        var revision = await clusters.PutAsync(["app/a", "other"]);
        await using (var mirror = new RunningMirror(clusters.Follow with { Prefix = "app/" }))
            await mirror.WaitForRevisionAsync(revision);
        await clusters.PutAsync(["app/b"]);
        revision = await clusters.PutAsync(["other"]);
        await AddUsersAsync(clusters);
        await new Auth.AuthClient(clusters.SourceCalls).AuthEnableAsync(new());
        await File.WriteAllTextAsync(Path.Combine(clusters.Source.Folder, "username"), user);
        await File.WriteAllTextAsync(Path.Combine(clusters.Source.Folder, "password"), "secret\n");

        var result = await RunningMirror.CompleteAsync(
            clusters.Cutover with { Prefix = "app/", SourceUserDirectory = clusters.Source.Folder });

        Assert.Equal(["app/a=1 0", "app/b=1 0"], await ListAsync(clusters.TargetKeys));
        Assert.Equal((revision, user == "root" ? "app root" : ""), (result.AppliedRevision, string.Join(' ', result.UsersWithoutPassword)));
        Assert.Matches(user == "root" ? "^Authentication is disabled" : "^Users and roles were not copied", result.Warning);
    }

    [Fact]
    public async Task Only_a_new_mirror_of_a_protected_source_waits_for_a_decision_on_authentication()
    {
        await using var clusters = new MirroredClusters();
        await clusters.StartAsync();
        var revision = await clusters.PutAsync(["app/a"]);
        await AddUsersAsync(clusters);
        await new Auth.AuthClient(clusters.SourceCalls).AuthEnableAsync(new());
        await File.WriteAllTextAsync(Path.Combine(clusters.Source.Folder, "username"), "app");
        await File.WriteAllTextAsync(Path.Combine(clusters.Source.Folder, "password"), "secret");
        var decided = clusters.Follow with { Prefix = "app/", SourceUserDirectory = clusters.Source.Folder };

        await RunningMirror.ExpectFailureAsync(decided with { IsAuthenticationUndecided = true }, "set spec.auth.enabled");
        Assert.Empty(await ListAsync(clusters.TargetKeys));

        await using (var mirror = new RunningMirror(decided))
            await mirror.WaitForRevisionAsync(revision);
        await RunningMirror.CompleteAsync(decided with { Cutover = true, IsAuthenticationUndecided = true });
        Assert.Equal(["app/a=1 0"], await ListAsync(clusters.TargetKeys));
    }

    [Fact]
    public async Task A_mirror_of_a_source_without_authentication_needs_no_decision()
    {
        await using var clusters = new MirroredClusters();
        await clusters.StartAsync();
        await clusters.PutAsync(["a"]);

        await RunningMirror.CompleteAsync(clusters.Cutover with { IsAuthenticationUndecided = true });

        Assert.Equal(["a=1 0"], await ListAsync(clusters.TargetKeys));
    }

    [Fact]
    public async Task Fails_if_the_target_has_other_data_or_writers_or_if_the_source_was_replaced()
    {
        await using var clusters = new MirroredClusters();
        await clusters.StartAsync();
        await clusters.TargetKeys.PutAsync(new() { Key = Bytes("used") });
        await RunningMirror.ExpectFailureAsync(clusters.Follow, "The target is not empty");
        await clusters.TargetKeys.DeleteRangeAsync(new() { Key = Bytes("used") });

        var (old, current) = (await OpenAsync(), await OpenAsync());
        await current!.AddAsync(MirrorWriter.Put(Bytes("a"), Bytes("1")));
        await current.CommitAsync();
        await old!.AddAsync(MirrorWriter.Delete(Bytes("a")));
        await Assert.ThrowsAsync<AgentException>(old.CommitAsync);

        await RunningMirror.ExpectFailureAsync(clusters.Follow, "but the target mirrors cluster 5");

        // A foreign write is detected at startup, by a running mirror, and again after that mirror has moved the checkpoint.
        await clusters.TargetKeys.PutAsync(new() { Key = Bytes("b") });
        await RunningMirror.ExpectFailureAsync(clusters.Cutover, "Another client has written");
        await Assert.ThrowsAsync<AgentException>(() => current.CommitAsync(current.Checkpoint with { Revision = 1 }));
        await RunningMirror.ExpectFailureAsync(clusters.Cutover, "Another client has written");
        Assert.Equal(["a=1 0", "b= 0"], await ListAsync(clusters.TargetKeys, end: "r"));

        Task<MirrorWriter?> OpenAsync() => MirrorWriter.OpenAsync(
            new(clusters.TargetCalls, Stop), () => Task.FromResult(new MirrorCheckpoint(MirrorCheckpoint.CurrentVersion, 5, "")));
    }

    [Fact]
    public async Task A_copy_reports_changes_to_the_source_during_its_cutover()
    {
        await using var clusters = new MirroredClusters();
        await clusters.StartAsync();
        var leases = new Lease.LeaseClient(clusters.SourceCalls);
        await leases.LeaseGrantAsync(new() { ID = 7, TTL = 3600 });
        await clusters.PutAsync(["leased"], lease: 7);
        var attempt = new MirrorAttempt(
            clusters.Cutover with { IsCopy = true }, clusters.SourceMembers, new(clusters.SourceCalls, Stop),
            new(clusters.TargetCalls, Stop),
            progress =>
            {
                if (progress is { AppliedRevision: > 0, SourceRevision: 2 })
                    leases.LeaseRevoke(new() { ID = 7 });
            },
            NullLogger.Instance);

        var result = await attempt.RunAsync(Stop);

        Assert.Equal((2, 3), (result.AppliedRevision, result.SourceRevision));
        Assert.Matches("deleted keys: 1.*revisions 3 to 3 were not copied", result.Warning);
        await clusters.AssertEqualAsync();
    }

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData("put", true)]
    [InlineData("delete", true)]
    [InlineData("lease", false)]
    [InlineData("other tenant", false)]
    public async Task A_cutover_copies_a_write_that_arrives_with_its_leases_and_waits_for_more(string change, bool waits)
    {
        await using var clusters = new MirroredClusters();
        await clusters.StartAsync();
        var leases = new Lease.LeaseClient(clusters.SourceCalls);
        await leases.LeaseGrantAsync(new() { ID = 7, TTL = 3600 });
        await clusters.PutAsync(["app/leased"], lease: 7);
        await clusters.PutAsync(["app/plain"]);
        var late = new Lazy<Task>(() => change switch
        {
            "put" => clusters.PutAsync(["app/late"], lease: 7),
            "delete" => clusters.SourceKeys.DeleteRangeAsync(new() { Key = Bytes("app/plain") }).ResponseAsync,
            "lease" => leases.LeaseRevokeAsync(new() { ID = 7 }).ResponseAsync,
            _ => clusters.PutAsync(["other"]),
        });
        var target = clusters.TargetCalls.Intercept(new Before(request => request is LeaseGrantRequest, () => late.Value));
        var hasWaited = false;

        await new MirrorAttempt(
            clusters.Cutover with { Prefix = "app/" }, clusters.SourceMembers, new(clusters.SourceCalls, Stop), new(target, Stop),
            progress => hasWaited |= progress.Warning is not null, NullLogger.Instance).RunAsync(Stop);

        Assert.Equal(await ListAsync(clusters.SourceKeys, end: "b"), await ListAsync(clusters.TargetKeys));
        Assert.Equal((true, waits), (late.IsValueCreated, hasWaited));
    }

    [Fact]
    public async Task With_a_prefix_only_root_and_the_roles_that_overlap_it_are_copied_with_their_users()
    {
        await using var clusters = new MirroredClusters();
        await clusters.StartAsync();
        await AddUsersAsync(clusters);
        var auth = new Auth.AuthClient(clusters.SourceCalls);
        (string Name, string Key, string End)[] roles =
            [("before", "a", "app/"), ("after", "app0", "\0"), ("key", "app/", ""), ("open", "a", "\0"), ("other key", "app", "")];
        foreach (var (name, key, end) in roles)
        {
            await auth.RoleAddAsync(new() { Name = name });
            await auth.RoleGrantPermissionAsync(new() { Name = name, Perm = new() { Key = Bytes(key), RangeEnd = Bytes(end) } });
            await auth.UserAddAsync(new() { Name = name, Password = "secret" });
            await auth.UserGrantRoleAsync(new() { User = name, Role = name });
            await auth.UserGrantRoleAsync(new() { User = "app", Role = name });
        }

        var result = await RunningMirror.CompleteAsync(clusters.Cutover with { Prefix = "app/" });

        var copy = new Auth.AuthClient(clusters.TargetCalls);
        Assert.Equal(["app", "key", "open", "root"], result.UsersWithoutPassword);
        Assert.Equal(["app", "key", "open", "root"], (await copy.RoleListAsync(new())).Roles);
        Assert.Equal(["app", "key", "open"], (await copy.UserGetAsync(new() { Name = "app" })).Roles);
    }

    /// <summary>Writes 500 puts per second. Each transaction has a unique value.</summary>
    private static async Task WriteAsync(MirroredClusters clusters, int keys, int seconds)
    {
        const int TransactionsPerSecond = 500 / TransactionKeys;
        var (writes, elapsed, random) = (new List<Task>(), Stopwatch.StartNew(), new Random(1));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (writes.Count < seconds * TransactionsPerSecond && await timer.WaitForNextTickAsync(Stop))
        {
            while (writes.Count < Math.Min(seconds, elapsed.Elapsed.TotalSeconds) * TransactionsPerSecond)
            {
                var changed = Enumerable.Range(random.Next(keys), TransactionKeys).Select(number => $"key/{number}");
                writes.Add(clusters.PutAsync(changed, $"write {writes.Count}"));
            }
        }

        await Task.WhenAll(writes);
    }

    private static async Task<List<Event>> ReadEventsAsync(CallInvoker cluster, long start)
    {
        using var watch = new Watch.WatchClient(cluster).Watch(deadline: DateTime.UtcNow.AddMinutes(2));
        await watch.RequestStream.WriteAsync(
            new() { CreateRequest = new() { Key = Bytes("key/"), RangeEnd = Bytes("key0"), StartRevision = start } });
        var events = new List<Event>();
        while (events.LastOrDefault()?.Kv.Value != Bytes("last") && await watch.ResponseStream.MoveNext())
            events.AddRange(watch.ResponseStream.Current.Events);
        return events;
    }

    private static async Task AddUsersAsync(MirroredClusters clusters)
    {
        var auth = new Auth.AuthClient(clusters.SourceCalls);
        foreach (var name in new[] { "root", "app" })
        {
            await auth.RoleAddAsync(new() { Name = name });
            await auth.UserAddAsync(new() { Name = name, Password = "secret" });
            await auth.UserGrantRoleAsync(new() { User = name, Role = name });
        }

        await auth.RoleGrantPermissionAsync(new() { Name = "app", Perm = new() { Key = Bytes("app/"), RangeEnd = Bytes("app0") } });
    }

    /// <summary>Matches each page but the first, when the mirror's watch is running.</summary>
    private static bool IsLaterPage(object request) => request is RangeRequest { Limit: > 0, Key.Length: > 1 };

    /// <summary>Runs an action before each request that matches.</summary>
    private sealed class Before(Func<object, bool> matches, Func<Task> runAsync) : Interceptor
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            if (matches(request))
                runAsync().GetAwaiter().GetResult();
            return continuation(request, context);
        }
    }

    /// <summary>Drops the response to the nth call of a method within an attempt, once for each method and each value of n.</summary>
    private sealed class ResponseLoss(HashSet<(string Method, int Number)> lost) : Interceptor
    {
        private readonly Dictionary<string, int> _calls = [];

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            var (call, method) = (continuation(request, context), context.Method.Name);
            lock (lost)
            {
                return lost.Add((method, _calls[method] = _calls.GetValueOrDefault(method) + 1))
                    ? new(LoseAsync(), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose)
                    : call;
            }

            async Task<TResponse> LoseAsync()
            {
                await call;
                throw new TimeoutException();
            }
        }
    }
}
