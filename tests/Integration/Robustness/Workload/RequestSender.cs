// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Linearizability;

namespace Raft.Robustness.Tests.Workload;

internal interface IRequestSender
{
    Task<Outcome> SendAsync(Request request, CancellationToken stop);
}

/// <summary>The outcome of a request.</summary>
/// <param name="Response">The response, if there is one.</param>
/// <param name="IsWithoutEffect">Whether the request failed with a definite error and therefore cannot take effect.</param>
internal readonly record struct Outcome(Response? Response, bool IsWithoutEffect = false);

/// <summary>Sends each request once, like an etcd client. If a request fails, its outcome may remain unknown.</summary>
internal sealed class SingleAttemptSender(FailoverConnections connections) : IRequestSender
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(1.5);

    public async Task<Outcome> SendAsync(Request request, CancellationToken stop)
    {
        try
        {
            return new Outcome(
                await Messages.SendAsync(connections.KeyValue, request, new CallOptions(deadline: DateTime.UtcNow + RequestTimeout)));
        }
        catch (RpcException failure)
        {
            connections.SwitchMember();
            return new Outcome(null, !Messages.MayWrite(request) || FailoverConnections.IsWithoutEffect(failure));
        }
    }
}
