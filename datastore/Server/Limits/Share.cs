// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>One caller's part of a <see cref="FairLimiter"/>: its permits and its waiting calls. The limiter's lock guards it.</summary>
internal sealed class Share(CallerKey key)
{
    public CallerKey Key => key;

    /// <summary>The sum of this caller's stakes. It stays 0 if the limit has no maximum per caller.</summary>
    public long Held { get; set; }

    /// <summary>Permits that already hold something come first, the latest in front. The others follow in the order of arrival.</summary>
    public LinkedList<Waiter> Waiters { get; } = [];

    public Waiter? FirstWaiter => Waiters.First?.Value;

    /// <summary>The clock of the <see cref="TurnOrder"/> at this caller's last turn, or when it began to wait.</summary>
    public long Start { get; set; }

    /// <summary>The position of the first waiter among those of all callers. It is valid only while the share has waiters.</summary>
    public (long Tag, long Arrival) Turn { get; set; }
}

/// <summary>A permit that holds something, with the share in which that amount counts.</summary>
/// <param name="Holder">The caller's account when the permit first took something.</param>
internal sealed record Stake(Permit Permit, Share Share, Holder? Holder)
{
    public CallLimits? Call => Permit.Caller?.MetLimits;
}

/// <summary>A permit that waits for a further amount. Its task completes when it has got that.</summary>
internal sealed class Waiter : TaskCompletionSource
{
    public Waiter(Permit permit, long amount, Share share, long arrival)
        : base(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        Permit = permit;
        Amount = amount;
        Share = share;
        Arrival = arrival;
        Node = new(this);
    }

    public Permit Permit { get; }

    public long Amount { get; }

    public Share Share { get; }

    public long Arrival { get; }

    /// <summary>Is in the waiters of <see cref="Share"/> until the waiter is served, rejected or withdrawn.</summary>
    public LinkedListNode<Waiter> Node { get; }

    public bool IsQueued => Node.List is not null;
}
