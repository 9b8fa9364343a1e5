// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Connections.Features;

namespace Raft.Server.Limits;

/// <summary>The permits of one call, and the limits that it has met. A small call that never waits has no such object.</summary>
internal sealed class CallLimits
{
    /// <summary>The trailer that names the limit which has refused a call. A JSON response has it as a header.</summary>
    public const string TrailerName = "raft-limit";

    /// <summary>A JSON stream has two at a time: that of its method, and that of the gateway.</summary>
    private readonly List<(HttpContext Context, long StallsAt)> _sends = [];

    private long _stallsAt = long.MaxValue;

    /// <summary>The quota whose rate a write pays. It identifies a tenant that has no user.</summary>
    public string? Tenant { get; set; }

    /// <summary>The memory of a large request. The write gate takes it over if the request waits there.</summary>
    public Permit? RequestMemory { get; set; }

    /// <summary>The memory of a large response.</summary>
    public ResponsePermits? ResponseMemory { get; set; }

    /// <summary>The limit that has refused the call, or the latest watch of a stream.</summary>
    public Limit? RefusedBy { get; set; }

    /// <summary>The limit of the call's longest wait.</summary>
    public Limit? WaitedAt { get; private set; }

    /// <summary>The time at <see cref="WaitedAt"/>.</summary>
    public TimeSpan Waited { get; private set; }

    /// <summary>Whether <see cref="TryEndSends"/> has ended the call. Its permits are about to be released.</summary>
    public bool IsEnded { get; private set; }

    /// <summary>Whether the client has stopped reading. It takes no lock, because limiters ask under theirs.</summary>
    public bool IsStalled(long now) => IsEnded || now >= Volatile.Read(ref _stallsAt);

    /// <summary>Waits until a message has been sent. A client may pause for as long as it likes, unless others need its permits.</summary>
    /// <param name="stallTime">The time after which the client counts as having stopped.</param>
    public async Task AwaitSendAsync(Task sending, HttpContext context, TimeSpan stallTime, TimeProvider time)
    {
        var send = (context, time.GetTimestamp() + (long)(stallTime.TotalSeconds * time.TimestampFrequency));
        ChangeSends(() => _sends.Add(send));
        try
        {
            await sending;
        }
        finally
        {
            ChangeSends(() => _sends.Remove(send));
        }
    }

    /// <summary>Resets the call's stream if it is still sending. The lock keeps a context from being reused meanwhile.</summary>
    public bool TryEndSends()
    {
        lock (_sends)
        {
            if (_sends.Count == 0 || IsEnded)
                return false;
            IsEnded = true;

            // An abort can complete another send on this thread.
            foreach (var send in _sends.ToList().Where(_sends.Contains))
                Reset(send.Context);
            return true;
        }

        // The graceful close of an HTTP/1 connection would hold the memory for two more seconds, and each waiter would pay those.
        static void Reset(HttpContext context)
        {
            var connection = HttpProtocol.IsHttp2(context.Request.Protocol) ? null : context.Features.Get<IConnectionLifetimeFeature>();
            context.Abort();
            connection?.Abort();
        }
    }

    public void AddWait(Limit limit, TimeSpan time)
    {
        if (limit == WaitedAt)
        {
            Waited += time;
        }
        else if (time > Waited)
        {
            (WaitedAt, Waited) = (limit, time);
        }
    }

    private void ChangeSends(Action change)
    {
        lock (_sends)
        {
            change();
            Volatile.Write(ref _stallsAt, _sends.Count > 0 ? _sends.Min(static send => send.StallsAt) : long.MaxValue);
        }
    }
}
