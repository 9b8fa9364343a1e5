// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Admission;

/// <summary>
/// The stream messages that hold reserved memory until their clients read them. A client may pause for as long as it likes, unless
/// another call waits for that memory. Thread-safe.
/// </summary>
internal sealed class PendingSends
{
    /// <summary>A message gets this time, and a second for each MiB. It is shorter than <see cref="ResponseBudget.Timeout"/>.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly LinkedList<(HttpContext Context, long Started, TimeSpan Allowed)> _sends = [];

    /// <summary>Waits until a message has been sent.</summary>
    public async Task WaitAsync(Task sending, HttpContext context, long bytes, TimeProvider time)
    {
        LinkedListNode<(HttpContext, long, TimeSpan)> place;
        lock (_sends)
        {
            place = _sends.AddLast((context, time.GetTimestamp(), Patience + TimeSpan.FromSeconds(bytes >> 20)));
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
            var stalled = _sends.TakeWhile(send => time.GetElapsedTime(send.Started) >= Patience)
                .Where(send => time.GetElapsedTime(send.Started) >= send.Allowed).ToList();

            // An abort can complete other sends on this thread.
            foreach (var send in stalled.Where(_sends.Remove))
            {
                send.Context.Abort();
            }
        }
    }
}
