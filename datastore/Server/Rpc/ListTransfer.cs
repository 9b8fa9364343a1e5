// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipelines;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;

namespace Raft.Server.Rpc;

/// <summary>
/// Sends the first parts of a list while the later ones are read, so that a few buffers serve all of them. The read never waits for the
/// client, which therefore cannot keep a view open. The call has reserved memory for all parts.
/// </summary>
internal sealed class ListTransfer
{
    private readonly TaskCompletionSource<RangeResponse> _scanned = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IReadOnlyList<ListPart> _parts = [];

    /// <summary>For each part with gaps, whether it has been filled. False if the read has failed.</summary>
    private TaskCompletionSource<bool>?[] _filled = [];

    /// <summary>Ends with the read, and has its error if that came after <see cref="Begin"/>.</summary>
    public Task Reading { get; private set; } = Task.CompletedTask;

    /// <summary>Follows a read that calls <see cref="Begin"/>. Returns the response without its pairs, as soon as it is known.</summary>
    public Task<RangeResponse> FollowAsync(Task read)
    {
        Reading = AwaitAsync(read);
        return _scanned.Task;
    }

    /// <summary>Lets the sending begin. Returns the numbers of the parts that the read must still fill.</summary>
    public int[] Begin(RangeResponse response, IReadOnlyList<ListPart> parts)
    {
        int[] unfilled = [.. Enumerable.Range(0, parts.Count).Where(index => parts[index].Gaps > 0)];
        (_parts, _filled) = (parts, new TaskCompletionSource<bool>?[parts.Count]);
        Array.ForEach(unfilled, index => _filled[index] = new(TaskCreationOptions.RunContinuationsAsynchronously));
        _scanned.SetResult(response);
        return unfilled;
    }

    /// <summary>Thread-safe.</summary>
    public void ReportFilled(int part) => _filled[part]!.SetResult(true);

    public UnsentRange StartSending(PipeWriter writer, RangeResponse response)
    {
        var bytes = response.CalculateSize() + _parts.Sum(static part => part.Length);
        return new(bytes, WriteAsync(writer, response, bytes));
    }

    /// <summary>
    /// Replaces a part that could not be read. Clients report the status of a call only if its message is complete and valid, and they
    /// need that status to try another member. The padding repeats <c>more = true</c>, in two bytes or in three.
    /// </summary>
    private static void Pad(PipeWriter writer, int bytes)
    {
        const byte MoreTag = RangeResponse.MoreFieldNumber << 3;
        ReadOnlySpan<byte> shortField = [MoreTag, 1], longField = [MoreTag, 0x81, 0];
        var padding = writer.GetSpan(bytes)[..bytes];
        MemoryMarshal.Cast<byte, ushort>(padding).Fill(MemoryMarshal.Read<ushort>(shortField));
        if (int.IsOddInteger(bytes))
        {
            longField.CopyTo(padding[^longField.Length..]);
        }

        writer.Advance(bytes);
    }

    private async Task AwaitAsync(Task read)
    {
        try
        {
            await read;
        }
        catch (Exception error) when (!_scanned.Task.IsCompleted)
        {
            _scanned.SetException(error);
        }
        finally
        {
            Array.ForEach(_filled, static filled => filled?.TrySetResult(false));
        }
    }

    private async Task WriteAsync(PipeWriter writer, RangeResponse response, int bytes)
    {
        MessageFrame.WritePrefix(writer, bytes);
        new RangeResponse { Header = response.Header }.WriteTo(writer);
        for (var index = 0; index < _parts.Count; index++)
        {
            if (index > 0 && !await UnsentRange.TryFlushAsync(writer))
            {
                return;
            }

            if (_filled[index] is not { } filled || await filled.Task)
            {
                _parts[index].MoveTo(writer);
            }
            else
            {
                Pad(writer, _parts[index].Length);
            }
        }

        new RangeResponse { More = response.More, Count = response.Count }.WriteTo(writer);
    }
}
