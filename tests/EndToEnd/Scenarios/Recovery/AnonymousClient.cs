// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using k8s.Models;
using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>Tries to read and write without credentials on every pod of some clusters, including pods that are not ready.</summary>
internal sealed class AnonymousClient : IAsyncDisposable
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("anonymous");

    private readonly ConcurrentDictionary<(string Cluster, StatusCode Code), bool> _answers = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _polling;

    public AnonymousClient(KubernetesAccess kubernetes, params RaftClusterUnderTest[] clusters) =>
        _polling = Task.WhenAll(clusters.Select(cluster => Task.Run(() => PollAsync(kubernetes, cluster))));

    /// <summary>Waits until the cluster asks for a login, and checks that no request has succeeded so far.</summary>
    public async Task AssertRejectedAsync(RaftClusterUnderTest cluster)
    {
        await Until.TrueAsync($"{cluster.Name} asks for a login", () => _answers.ContainsKey((cluster.Name, StatusCode.InvalidArgument)));
        Assert.DoesNotContain(_answers.Keys, answer => answer.Code == StatusCode.OK);
        Assert.Equal(0, (await (await cluster.Membership.LeaderAsync()).KeyValue.RangeAsync(new() { Key = Key })).Count);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _polling;
        _stopping.Dispose();
    }

    private async Task PollAsync(KubernetesAccess kubernetes, RaftClusterUnderTest cluster)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(25));
        while (!_stopping.IsCancellationRequested && await timer.WaitForNextTickAsync())
            await Task.WhenAll((await cluster.Membership.PodsAsync()).Where(pod => pod.Status.PodIP is not null).Select(TryAsync));

        async Task TryAsync(V1Pod pod)
        {
            using var member = new MemberConnection(pod, pod.Name(), identity: null, kubernetes.Dialer);
            var options = new CallOptions(deadline: DateTime.UtcNow.AddSeconds(1));
            Task[] requests =
            [
                member.KeyValue.RangeAsync(new() { Key = Key, Serializable = true }, options).ResponseAsync,
                member.KeyValue.PutAsync(new() { Key = Key }, options).ResponseAsync,
            ];
            foreach (var request in requests)
            {
                var error = await Record.ExceptionAsync(() => request);
                _answers[(cluster.Name, error is null ? StatusCode.OK : (error as RpcException)?.StatusCode ?? StatusCode.Unknown)] = true;
            }
        }
    }
}
