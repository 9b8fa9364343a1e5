// SPDX-License-Identifier: Apache-2.0

using Grpc.Net.Client;
using Raft.Processes;

namespace Raft.KeyValue.Tests.Etcd;

/// <summary>A single-member etcd cluster shared by the tests in a class.</summary>
public sealed class EtcdProcess : IAsyncLifetime
{
    private LocalCluster? _cluster;

    public GrpcChannel Channel => _cluster!.GetChannel(Member);

    private LocalMember Member => _cluster!.Members[0];

    public async ValueTask InitializeAsync() =>
        _cluster = await LocalCluster.StartAsync(ServerProgram.Etcd.With("--log-level=warn", "--unsafe-no-fsync"));

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Throws if etcd has exited, so that a crash is not mistaken for an error response.</summary>
    /// <exception cref="InvalidOperationException">etcd has exited. The message contains its output.</exception>
    public void ThrowIfExited(object request)
    {
        // Wait briefly, because the connection drops just before the process exit becomes visible.
        if (SpinWait.SpinUntil(() => !Member.IsRunning, TimeSpan.FromMilliseconds(200)))
            throw new InvalidOperationException($"etcd exited after {request}:\n{Member.Process!.RecentOutput}");
    }
}
