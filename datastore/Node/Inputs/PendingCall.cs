// SPDX-License-Identifier: Apache-2.0

namespace Raft.Node.Inputs;

/// <summary>
/// A call into the event loop; see <see cref="Inbox.CallAsync"/>. The call has no deadline, so the called function must enforce any
/// timeout.
/// </summary>
/// <param name="started">The set of calls that have started but not completed. Only the event loop accesses it.</param>
internal sealed class PendingCall<T>(TaskCreationOptions completionOptions, Action<PendingCall<T>> start, HashSet<Input> started) : Input
{
    private readonly TaskCompletionSource<T> _response = new(completionOptions);
    private bool _hasStarted;

    public Task<T> Response => _response.Task;

    public override void Process()
    {
        _hasStarted = true;
        started.Add(this);
        start(this);
    }

    public override void Reject(NodeError error) => Reject(error, isDefiniteError: !_hasStarted);

    public void Reject(NodeError error, bool isDefiniteError) => Fail(new RequestRejectedException(error, isDefiniteError));

    public void Complete(T response)
    {
        started.Remove(this);
        _response.TrySetResult(response);
    }

    public void Fail(Exception error)
    {
        if (_hasStarted) // an unstarted call may be rejected on another thread, which must not access the set
            started.Remove(this);
        _response.TrySetException(error);
    }
}
