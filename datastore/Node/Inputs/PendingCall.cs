// SPDX-License-Identifier: Apache-2.0

namespace Raft.Node.Inputs;

/// <summary>
/// A call into the event loop; see <see cref="Inbox.CallAsync"/>. The call has no deadline, so the called function must enforce any
/// timeout.
/// </summary>
internal sealed class PendingCall<T>(TaskCreationOptions completionOptions, Action<PendingCall<T>> start) : Input
{
    private readonly TaskCompletionSource<T> _response = new(completionOptions);

    public Task<T> Response => _response.Task;

    public override void Process() => start(this);

    public override void Reject(NodeError error) => Reject(error, isDefiniteError: true);

    public void Reject(NodeError error, bool isDefiniteError) => Fail(new RequestRejectedException(error, isDefiniteError));

    public void Complete(T response) => _response.TrySetResult(response);

    public void Fail(Exception error) => _response.TrySetException(error);
}
