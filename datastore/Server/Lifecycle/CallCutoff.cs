// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Lifecycle;

/// <summary>The moment at which a stopping process ends its streams and its waiting calls. It serves them until then.</summary>
internal sealed class CallCutoff : IDisposable
{
    private readonly CancellationTokenSource _source = new();

    public CallCutoff() => Reached = _source.Token;

    public CancellationToken Reached { get; }

    public void Reach() => _source.Cancel();

    public void Dispose() => _source.Dispose();
}
