// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using k8s;
using k8s.Models;
using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>Reads the Secrets of its RaftUsers once, at its start, and then writes to the cluster that accepts writes.</summary>
internal sealed class DeclaredApplication : IAsyncDisposable
{
    private const string Namespace = EndToEndEnvironment.Namespace;

    private readonly KubernetesAccess _kubernetes;
    private readonly ConcurrentDictionary<string, string> _acknowledged;
    private readonly ConcurrentDictionary<string, int> _writes = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _writing;
    private volatile string? _failure;

    private DeclaredApplication(
        KubernetesAccess kubernetes, string prefix, V1Secret[] secrets, ConcurrentDictionary<string, string> acknowledged)
    {
        (_kubernetes, _acknowledged) = (kubernetes, acknowledged);
        _writing = Task.WhenAll(secrets.Select(secret => Task.Run(() => WriteAsync(prefix, secret))));
    }

    public static async Task<DeclaredApplication> StartAsync(
        KubernetesAccess kubernetes, string prefix, string[] users, ConcurrentDictionary<string, string> acknowledged) => new(
            kubernetes, prefix,
            await Task.WhenAll(users.Select(user => kubernetes.Client.CoreV1.ReadNamespacedSecretAsync($"{user}-credentials", Namespace))),
            acknowledged);

    public Task WaitForWritesAsync(string cluster, TimeSpan timeout)
    {
        var goal = _writes.GetValueOrDefault(cluster) + 20;
        return Until.NoProblemAsync($"writes to {cluster}", timeout, _ =>
            Task.FromResult(_writes.GetValueOrDefault(cluster) >= goal ? null : $"the last failure was {_failure}"));
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _writing;
        _stopping.Dispose();
    }

    private async Task WriteAsync(string prefix, V1Secret secret)
    {
        var cluster = secret.GetLabel("raft.io/cluster");
        while (!_stopping.IsCancellationRequested)
        {
            var pods = await _kubernetes.Client.CoreV1.ListNamespacedPodAsync(Namespace, labelSelector: $"raft.io/cluster={cluster}");
            foreach (var pod in pods.Items.Where(pod => pod.Status.PodIP is not null))
            {
                using var member = new MemberConnection(
                    pod, $"{cluster}-client.{Namespace}.svc", ClientIdentity.From(secret), _kubernetes.Dialer);
                var error = await Record.ExceptionAsync(() => WriteAsync(prefix, cluster, member, secret));
                _failure = $"{member.Name}: {error?.Message}";
            }

            await Task.Delay(TimeSpan.FromMilliseconds(500));
        }
    }

    private async Task WriteAsync(string prefix, string cluster, MemberConnection member, V1Secret secret)
    {
        Metadata headers = [];
        if (secret.Data.TryGetValue("password", out var password))
        {
            var (name, text) = (Encoding.UTF8.GetString(secret.Data["username"]), Encoding.UTF8.GetString(password));
            headers.Add("token", (await member.Auth.AuthenticateAsync(new() { Name = name, Password = text }, Options())).Token);
        }

        while (!_stopping.IsCancellationRequested)
        {
            var key = $"{prefix}{Guid.NewGuid()}";
            await member.KeyValue.PutAsync(new() { Key = ByteString.CopyFromUtf8(key) }, Options());
            _acknowledged[key] = "";
            _writes.AddOrUpdate(cluster, 1, static (_, count) => count + 1);
            await Task.Delay(TimeSpan.FromMilliseconds(50));
        }

        CallOptions Options() => new(headers, DateTime.UtcNow.AddSeconds(5));
    }
}
