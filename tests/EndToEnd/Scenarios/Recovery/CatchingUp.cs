// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>Operates a cluster with 2 GB while it gets 250 puts of 10 KB per second.</summary>
public sealed class CatchingUp(SampleCluster shared) : RecoveryScenario(shared)
{
    private const int Pods = 200_000;
    private const int PodsPerTransaction = 50;

    [Fact]
    [Trait("Duration", "long")]
    public async Task Only_a_lost_volume_needs_a_snapshot()
    {
        await Sample.PatchAsync("""
            {"storage": {"size": "20Gi"}, "serverOptions": {"quotaBackendBytes": 8589934592}, "resources": {"limits": {"memory": "1Gi"}}}
            """);
        await Sample.WaitUntilStableAsync(3);
        var leader = await Sample.Membership.LeaderAsync();
        foreach (var numbers in Enumerable.Range(0, Pods).Chunk(PodsPerTransaction))
            await leader.KeyValue.TxnAsync(
                new() { Success = { numbers.Select(number => new RequestOp { RequestPut = CreatePut(number) }) } });

        await WhileWritingAsync(async () =>
        {
            await UnderLoadAsync("update 2 GB under load", _ => Sample.PatchAsync("""{"serverOptions": {"snapshotCount": 99999}}"""));
            Assert.Equal("0 0 0", await CountSnapshotsAsync());

            await UnderLoadAsync("lose a volume of 2 GB under load", async _ =>
            {
                await Sample.KubectlAsync("delete", "pvc", "data-sample-1", "--wait=false");
                await Sample.KubectlAsync("delete", "pod", "sample-1");
                await Resource(Sample).WaitAsync("the bytes that remain", status =>
                    status["members"]!.AsArray().Any(member => (long?)member!["catchUp"]?["remainingBytes"] > 0));
            });
            Assert.Equal("0 1 0", await CountSnapshotsAsync());
        });
    }

    /// <summary>The store is small, so that it has the shortest spare log.</summary>
    [Fact]
    [Trait("Duration", "long")]
    public async Task A_restart_of_the_archiver_leaves_no_gap()
    {
        await CreateSwiftStoreAsync();
        await Schedule.ApplyAsync($"{References}, schedule: '@yearly', verification: {{enabled: false}}, archiving: {{enabled: true}}");
        await Schedule.WaitForConditionAsync("Archiving");
        await WhileWritingAsync(RestartArchiverAsync);
    }

    private async Task WhileWritingAsync(Func<Task> scenario)
    {
        using var stop = new CancellationTokenSource();
        var writing = WriteAsync(stop.Token);
        try
        {
            await scenario();
        }
        finally
        {
            await stop.CancelAsync();
            Assert.InRange(await writing, 10_000, int.MaxValue);
            await DiscardSampleAsync();
        }
    }

    private static PutRequest CreatePut(int number) =>
        new() { Key = ByteString.CopyFromUtf8($"/pods/{number}"), Value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(10_000)) };

    private async Task RestartArchiverAsync()
    {
        await WaitUntilArchivedAsync();
        var from = await GetRecoverableFromAsync();

        // The quota keeps the Deployment from replacing its pod until the members have written far more than their memory holds.
        await Sample.KubectlAsync("create", "quota", "no-pods", "--hard=pods=0");
        try
        {
            await Sample.KubectlAsync("delete", "pod", "--selector", "raft.io/agent=sample-archiver");
            var leader = await Sample.Membership.LeaderAsync();
            var end = (await leader.GetStatusAsync()).CommitIndex + 10_000;
            await Until.TrueAsync("100 MB have been written", Timeout, async () => (await leader.GetStatusAsync()).CommitIndex > end);
        }
        finally
        {
            await Sample.KubectlAsync("delete", "quota", "no-pods");
        }

        await WaitUntilArchivedAsync();
        Assert.Equal(from, await GetRecoverableFromAsync());

        async Task<DateTime> GetRecoverableFromAsync() =>
            (DateTime)(await Schedule.WaitForConditionAsync("Archiving"))["recoverable"]!["from"]!;
    }

    private async Task<string> CountSnapshotsAsync() => string.Join(' ', await Task.WhenAll(Enumerable.Range(0, 3).Select(async ordinal =>
        (await Sample.KubectlAsync("logs", $"sample-{ordinal}")).AsSpan().Count("Received a snapshot"))));

    /// <summary>Returns the number of successful puts. A put that meets a restarting member is repeated with the next one.</summary>
    private async Task<int> WriteAsync(CancellationToken stop)
    {
        var (started, sent, succeeded) = (TimeProvider.System.GetTimestamp(), 0, 0);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!stop.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            for (; sent < TimeProvider.System.GetElapsedTime(started).TotalSeconds * 250; sent++)
                _ = PutAsync(CreatePut(Random.Shared.Next(Pods)));
        }

        return succeeded;

        async Task PutAsync(PutRequest put)
        {
            foreach (var member in Sample.Membership.Reachable())
            {
                try
                {
                    await member.KeyValue.PutAsync(put, deadline: DateTime.UtcNow.AddSeconds(2), cancellationToken: stop);
                    Interlocked.Increment(ref succeeded);
                    return;
                }
                catch (Exception error) when (error is RpcException or ObjectDisposedException)
                {
                    // Try the next member.
                }
            }
        }
    }
}
