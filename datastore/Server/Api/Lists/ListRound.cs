// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;

namespace Raft.Server.Api.Lists;

/// <summary>
/// The parts that a list completes in one go, while it already sends the first ones. Their memory is reserved, so the threads that complete
/// them never wait for the client.
/// </summary>
/// <param name="header">The header of the response if the round begins with its first part.</param>
internal sealed class ListRound(List<ListPart> parts, ListWriter writer, ResponseHeader? header)
{
    private readonly TaskCompletionSource<ReadOnlyMemory<byte>>?[] _completed =
        [.. parts.Select(static _ => new TaskCompletionSource<ReadOnlyMemory<byte>>(TaskCreationOptions.RunContinuationsAsynchronously))];

    private Task _reading = Task.CompletedTask;
    private volatile bool _isEnded;
    private int _taken;

    /// <summary>Whether all parts have been taken or discarded.</summary>
    public bool IsOver => _taken == parts.Count;

    /// <summary>Starts to complete the parts.</summary>
    /// <param name="runSteps">Calls the action with the number of each part, in about their order.</param>
    public void Start(RangeList list, Func<Action<int>, Task> runSteps) => _reading = runSteps(number =>
    {
        if (!_isEnded)
        {
            list.Fill(parts[number]);
            _completed[number]!.SetResult(writer.Convert(parts[number], number == 0 ? header : null));
        }
    });

    /// <summary>Waits for the next part, and returns it with the bytes to write. Throws the error of the read if that has failed.</summary>
    public async ValueTask<(ListPart Part, ReadOnlyMemory<byte> Bytes)> TakeAsync()
    {
        var completed = _completed[_taken]!.Task;
        if (!completed.IsCompleted && await Task.WhenAny(completed, _reading) == _reading && !completed.IsCompleted)
        {
            await _reading;
        }

        var bytes = await completed;
        _completed[_taken] = null;
        return (parts[_taken++], bytes);
    }

    /// <summary>Stops the read, and discards the untaken parts. Afterwards, the round no longer uses the list's view.</summary>
    /// <returns>The memory that the discarded parts had reserved.</returns>
    public async Task<long> EndAsync()
    {
        _isEnded = true;
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var bytes = 0L;
        for (; _taken < parts.Count; _taken++)
        {
            bytes += writer.SizeOf(parts[_taken]);
            parts[_taken].Dispose();
            _completed[_taken] = null;
        }

        return bytes;
    }
}
