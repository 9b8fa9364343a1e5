// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability;

/// <summary>
/// Records the requests and responses of concurrent clients. This class is thread-safe. Clients read the clock before they send a
/// request and after they have received the response.
/// </summary>
public sealed class History
{
    private readonly Lock _gate = new();
    private readonly Dictionary<long, Operation> _operations = [];
    private long _last;

    /// <summary>All operations recorded so far, ordered by invocation time.</summary>
    public IReadOnlyList<Operation> Operations
    {
        get
        {
            lock (_gate)
                return [.. _operations.OrderBy(entry => entry.Value.Invoked).ThenBy(entry => entry.Key).Select(entry => entry.Value)];
        }
    }

    /// <summary>
    /// Records a request before it is sent, and returns its number. Its outcome is unknown until the response is recorded.
    /// </summary>
    public long Invoke(int client, Request request, long now)
    {
        lock (_gate)
        {
            _operations.Add(++_last, new Operation(client, now, request));
            return _last;
        }
    }

    public void Return(long operation, Response response, long now)
    {
        lock (_gate)
        {
            var invoked = _operations[operation];
            _operations[operation] = Operation.Completed(invoked.Client, invoked.Invoked, now, invoked.Request, response);
        }
    }

    /// <summary>Removes a request that has not taken effect and never will, for example because it was invalid.</summary>
    public void Discard(long operation)
    {
        lock (_gate)
            _operations.Remove(operation);
    }
}
