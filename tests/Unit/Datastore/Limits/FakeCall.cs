// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Raft.Limits.Tests;

/// <summary>A call without a server; <see cref="EndAsync"/> runs its completion callbacks.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer.")]
internal sealed class FakeCall : HttpResponseFeature, IHttpRequestLifetimeFeature
{
    private readonly List<Func<Task>> _completed = [];
    private readonly CancellationTokenSource _aborted = new();

    /// <param name="client">The last byte of the client's address.</param>
    public FakeCall(byte client = 1)
    {
        Context.Features.Set<IHttpResponseFeature>(this);
        Context.Features.Set<IHttpRequestLifetimeFeature>(this);
        Context.Connection.RemoteIpAddress = new IPAddress([10, 0, 0, client]);
        RequestAborted = _aborted.Token;
    }

    public DefaultHttpContext Context { get; } = new();

    public CancellationToken RequestAborted { get; set; }

    /// <summary>The number of registered completion callbacks.</summary>
    public int PendingCallbacks => _completed.Count;

    public void Abort() => _aborted.Cancel();

    public override void OnCompleted(Func<object, Task> callback, object state) => _completed.Add(() => callback(state));

    public Task EndAsync() => Task.WhenAll(_completed.Select(static callback => callback()));
}
