// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>
/// The messages that hold reserved memory until their clients read them. A client may pause for as long as it likes, unless
/// another call waits for that memory. Thread-safe.
/// </summary>
internal sealed class PendingSends
{
    private readonly LinkedList<(HttpContext Context, long Started, TimeSpan Patience)> _sends = [];

    /// <summary>Waits until a message has been sent.</summary>
    /// <param name="patience">The time after which the client counts as having stopped.</param>
    public async Task WaitAsync(Task sending, HttpContext context, TimeSpan patience, TimeProvider time)
    {
        LinkedListNode<(HttpContext, long, TimeSpan)> place;
        lock (_sends)
        {
            place = _sends.AddLast((context, time.GetTimestamp(), patience));
        }

        try
        {
            await sending;
        }
        finally
        {
            lock (_sends)
            {
                place.List?.Remove(place);
            }
        }
    }

    /// <summary>Resets the streams whose clients have stopped reading. The lock keeps a context from being reused meanwhile.</summary>
    public void EndStalled(TimeProvider time)
    {
        lock (_sends)
        {
            var stalled = _sends.Where(send => time.GetElapsedTime(send.Started) >= send.Patience).ToList();

            // An abort can complete other sends on this thread.
            foreach (var send in stalled.Where(_sends.Remove))
            {
                send.Context.Abort();
            }
        }
    }
}
