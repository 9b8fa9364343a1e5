// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Grpc.Core;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Bystander;

/// <summary>Measures the bystander before, during and after one disturbance, on a new cluster.</summary>
internal sealed class BystanderRound(ServerKind kind, DirectoryInfo data, CancellationToken stop)
{
    /// <summary>How long the bystander is measured before and after the disturbance.</summary>
    public static readonly TimeSpan CalmTime = TimeSpan.FromSeconds(2);

    /// <summary>A client that is not served this long after the start of a disturbance counts as failed.</summary>
    public static readonly TimeSpan RecoveryTimeout = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan RoundTimeout = TimeSpan.FromMinutes(6);

    public async Task<BystanderResult> ObserveAsync(Func<Disturbance> create)
    {
        await using var cluster = new MeasuredCluster(kind, data);
        await using var disturbance = create();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        end.CancelAfter(RoundTimeout);
        BystanderResult observation;
        try
        {
            await disturbance.StartAsync(cluster);
            using var scene = await Scene.CreateAsync(cluster, disturbance.UsesFollower, end.Token);
            await disturbance.PrepareAsync(scene, end.Token);
            await cluster.WaitUntilIdleAsync(end.Token);
            observation = await ObserveAsync(scene, disturbance, end.Token);
        }
        catch (Exception error) when (IsFailure(error))
        {
            observation = new(Array.Empty<Sample>().ToLookup(static _ => Phase.Before), double.NaN, 0, default, Describe(error, cluster));
        }

        var (put, own) = (observation.MedianMs(Phase.During, Activity.Put), observation.MedianMs(Phase.During, Activity.Event));
        Console.Error.WriteLine(
            $"{kind.Name,-10} {disturbance.Name,-12} {observation.Seconds,5:0.0} s"
            + $"   put {put:0.0} event {own:0.0} ms  {observation.Failure}");
        return observation;
    }

    private static string Describe(Exception error, MeasuredCluster cluster) =>
        cluster.Members.FirstOrDefault(static member => !member.IsRunning) is { } stopped ? $"member {stopped.Name} has stopped"
        : error is OperationCanceledException or RpcException { StatusCode: StatusCode.Cancelled } ? "not served in time"
        : (error as RpcException)?.Status.Detail ?? error.Message;

    private bool IsFailure(Exception error) =>
        !stop.IsCancellationRequested && error is RpcException or OperationCanceledException or IOException or TimeoutException;

    private async Task<BystanderResult> ObserveAsync(Scene scene, Disturbance disturbance, CancellationToken end)
    {
        using var reader = (await User.Quiet.LogInAsync(scene.Member.ClientUrl, end)).Channel;
        await using var bystander = new BystanderProcess(scene.Member.ClientUrl);
        await bystander.WaitUntilServedAsync(end);
        var calm = Stopwatch.GetTimestamp();
        await Task.Delay(CalmTime, end);

        using var recovery = CancellationTokenSource.CreateLinkedTokenSource(end);
        recovery.CancelAfter(RecoveryTimeout);
        var (disturbed, getWork, requests) = (Stopwatch.GetTimestamp(), MemberWork.Start(scene.Cluster), 0L);
        var failure = await TryAsync("disturbing clients", async () =>
            requests = await disturbance.RunAsync(scene, recovery.Token).WaitAsync(recovery.Token));
        var (seconds, work) = (Stopwatch.GetElapsedTime(disturbed).TotalSeconds, getWork());
        failure ??= await TryAsync("bystander", () => bystander.WaitUntilServedAsync(recovery.Token));

        var recovered = Stopwatch.GetTimestamp();
        await Task.Delay(CalmTime, end);
        var finished = Stopwatch.GetTimestamp();
        await bystander.WaitForRunningCallsAsync(end);
        var samples = bystander.Samples.Where(sample => sample.Started > calm && sample.Started < finished).ToList()
            .Concat(await new BystanderClient(scene.Member.ClientUrl, reader).ReadPrefixAsync())
            .ToLookup(sample => sample.Ended < disturbed ? Phase.Before : sample.Started < recovered ? Phase.During : Phase.After);
        return new(samples, seconds, requests, work, failure);

        async Task<string?> TryAsync(string who, Func<Task> run)
        {
            try
            {
                await run();
                return null;
            }
            catch (Exception error) when (IsFailure(error))
            {
                return $"{who}: {Describe(error, scene.Cluster)}";
            }
        }
    }
}
