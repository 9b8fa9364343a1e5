// SPDX-License-Identifier: Apache-2.0

namespace Raft.ObjectStores;

/// <summary>Stops all uploads or all downloads through a proxy after a number of bytes, until it is disposed.</summary>
public sealed class TransferHold : IDisposable
{
    private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private long _remainingBytes;

    internal TransferHold(long afterBytes, bool isUpload) => (_remainingBytes, IsUpload) = (afterBytes, isUpload);

    /// <summary>Completes when the proxy first withholds data. The receiver then has at most the given number of bytes.</summary>
    public Task Reached => _reached.Task;

    internal bool IsUpload { get; }

    public void Dispose() => _released.TrySetResult();

    internal Task PassAsync(int bytes, CancellationToken cancellationToken)
    {
        if (Interlocked.Add(ref _remainingBytes, -bytes) >= 0)
            return Task.CompletedTask;
        _reached.TrySetResult();
        return _released.Task.WaitAsync(cancellationToken);
    }
}
