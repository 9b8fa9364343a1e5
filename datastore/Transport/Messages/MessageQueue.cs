// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;
using Raft.Consensus;

namespace Raft.Transport.Messages;

/// <summary>The send queue for one peer, bounded by message count and total size. Messages beyond either limit are dropped.</summary>
internal sealed class MessageQueue(int messagesMax, long bytesMax)
{
    // Synchronous continuations run the waiting sender on the thread that adds a message. The socket write does not block and is cheaper
    // than waking another thread: with a single client, sending inline cuts the cluster-wide CPU time per put by a sixth.
    private readonly Channel<Message> _messages = Channel.CreateBounded<Message>(new BoundedChannelOptions(messagesMax)
    {
        SingleReader = true,
        FullMode = BoundedChannelFullMode.Wait,
        AllowSynchronousContinuations = true,
    });

    private long _bytes;

    /// <summary>Adds a message. Returns false if it was dropped.</summary>
    public bool TryAdd(Message message)
    {
        var bytes = MessageMapping.EstimateBytes(message);
        var before = Interlocked.Add(ref _bytes, bytes) - bytes;

        // An empty queue accepts a message of any size, because an oversized message could otherwise never be sent.
        if ((before > 0 && before + bytes > bytesMax) || !_messages.Writer.TryWrite(message))
        {
            Interlocked.Add(ref _bytes, -bytes);
            return false;
        }

        return true;
    }

    /// <summary>Removes the next message. Returns false if the queue is empty.</summary>
    public bool TryTake(out Message? message, out long bytes)
    {
        bytes = 0;
        if (!_messages.Reader.TryRead(out message))
        {
            return false;
        }

        bytes = MessageMapping.EstimateBytes(message);
        Interlocked.Add(ref _bytes, -bytes);
        return true;
    }

    /// <summary>Waits until the queue contains a message.</summary>
    public ValueTask<bool> WaitAsync(CancellationToken cancellation) => _messages.Reader.WaitToReadAsync(cancellation);

    /// <summary>Drops all messages and returns the number dropped.</summary>
    public int Clear()
    {
        var count = 0;
        while (TryTake(out _, out _))
        {
            count++;
        }

        return count;
    }
}
