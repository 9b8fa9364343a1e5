// SPDX-License-Identifier: Apache-2.0

namespace Raft.ObjectStores;

/// <summary>Stops all uploads through a proxy after a number of bytes, until it is disposed.</summary>
public sealed class UploadHold : IDisposable
{
    private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private long _remainingBytes;

    internal UploadHold(long afterBytes) => _remainingBytes = afterBytes;

    /// <summary>Completes when the proxy first withholds data. The store has then received at most the given number of bytes.</summary>
    public Task Reached => _reached.Task;

    public void Dispose() => _released.TrySetResult();

    internal Task PassAsync(int bytes, CancellationToken cancellationToken)
    {
        if (Interlocked.Add(ref _remainingBytes, -bytes) >= 0)
            return Task.CompletedTask;
        _reached.TrySetResult();
        return _released.Task.WaitAsync(cancellationToken);
    }
}
