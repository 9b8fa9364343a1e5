// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Guarantees;

/// <summary>Three members with default flags on the testbed, for a test that stages one particular fault.</summary>
internal sealed class FaultyCluster : IAsyncDisposable
{
    /// <summary>The tests with such a cluster run one at a time, because the other tests of this project have time limits.</summary>
    public const string Collection = "guarantees";

    private readonly TestbedCluster _cluster;
    private readonly DirectoryInfo _logs;

    private FaultyCluster(TestbedCluster cluster, DirectoryInfo logs, TestbedMember leader)
    {
        _cluster = cluster;
        _logs = logs;
        Leader = leader;
    }

    /// <summary>The leader at the start of the test.</summary>
    public TestbedMember Leader { get; }

    public IReadOnlyList<TestbedMember> Members => _cluster.Members;

    public IReadOnlyList<TestbedMember> Followers => _cluster.Members.Remove(Leader);

    /// <summary>Skips the test if this machine cannot run the testbed.</summary>
    public static async Task<FaultyCluster> StartAsync()
    {
        var problem = await Requirements.FindProblemAsync();
        Assert.SkipWhen(problem is not null, problem ?? "");
        var logs = Directory.CreateTempSubdirectory("raft-guarantees-");
        var cluster = await TestbedCluster.StartAsync(new(Seed: 0) { Flags = [] }, logs.FullName, report: _ => { });
        try
        {
            foreach (var member in cluster.Members)
                await RepeatAsync(() => PutAsync(member, "started"));
            return new(cluster, logs, await cluster.WaitForLeaderAsync(ActiveTimeout.OfSeconds(60)));
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    /// <summary>Long enough for a healthy cluster to respond, and short enough for a test to wait until it has passed.</summary>
    public static DateTime Soon() => TestbedCluster.Deadline(2);

    /// <returns>The revision of the put.</returns>
    public static async Task<long> PutAsync(TestbedMember member, string key, long lease = 0) =>
        (await member.KeyValue.PutAsync(new() { Key = Bytes(key), Lease = lease }, deadline: Soon())).Header.Revision;

    /// <summary>Repeats a call until it returns a response.</summary>
    public static async Task<T> RepeatAsync<T>(Func<Task<T>> call)
    {
        T response = default!;
        await Until.NoProblemAsync("a response", TimeSpan.FromMinutes(1), async _ =>
        {
            response = await call();
            return null;
        });
        return response;
    }

    /// <summary>Lets four clients write new keys through a member before and during a fault.</summary>
    /// <returns>The acknowledged keys.</returns>
    public static async Task<List<string>> WriteDuringAsync(TestbedMember member, Func<Task> fault)
    {
        ConcurrentQueue<string> acknowledged = [];
        var scenario = InjectAsync();
        await Task.WhenAll(Enumerable.Range(0, 4).Select(WriteAsync).Append(scenario));
        return [.. acknowledged];

        async Task InjectAsync()
        {
            await Until.TrueAsync("some writes are acknowledged", () => acknowledged.Count >= 100);
            await fault();
        }

        async Task WriteAsync(int client)
        {
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
            for (var number = 0; await pace.WaitForNextTickAsync() && !scenario.IsCompleted; number++)
            {
                var key = $"w/{client}/{number}";
                try
                {
                    await PutAsync(member, key);
                    acknowledged.Enqueue(key);
                }
                catch (RpcException)
                {
                    // Nothing is promised for this write.
                }
            }
        }
    }

    /// <summary>Checks that a member returns the keys of <see cref="WriteDuringAsync"/>, and accepts another write.</summary>
    public static async Task AssertKeptAsync(TestbedMember member, List<string> acknowledged)
    {
        var all = new RangeRequest { Key = Bytes("w/"), RangeEnd = Bytes("w0") };
        var stored = await RepeatAsync(() => member.KeyValue.RangeAsync(all, deadline: Soon()).ResponseAsync);

        var lost = acknowledged.Except(stored.Kvs.Select(pair => pair.Key.ToStringUtf8())).Count();
        Assert.True(lost == 0, $"{lost} of {acknowledged.Count} acknowledged writes are lost");
        await RepeatAsync(() => PutAsync(member, "afterwards"));
    }

    public void RequirePowerFailures() => Assert.SkipWhen(_cluster.LoopProblem is not null, $"no loop devices: {_cluster.LoopProblem}");

    /// <summary>Cuts a member off from the other members. Clients still reach it.</summary>
    public async Task IsolateAsync(TestbedMember member)
    {
        foreach (var other in _cluster.Members.Remove(member))
        {
            await _cluster.Network.DropAsync(member.Index, other.Index);
            await _cluster.Network.DropAsync(other.Index, member.Index);
        }
    }

    public Task HealAsync() => Task.WhenAll(Members.Select(member => member.HealAsync()));

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _logs.Delete(recursive: true);
    }
}
