// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>One caller's part of a <see cref="FairLimiter"/>: its permits and its waiting calls. The limiter's lock guards it.</summary>
internal sealed class Share(CallerKey key)
{
    public CallerKey Key => key;

    /// <summary>The permits that hold something, the newest last.</summary>
    public LinkedList<Stake> Stakes { get; } = [];

    /// <summary>The sum of these permits.</summary>
    public long Held { get; set; }

    public LinkedList<Waiter> Waiters { get; } = [];

    /// <summary>The limiter's clock at this caller's last turn, or when it began to wait.</summary>
    public long Start { get; set; }

    /// <summary>The position of the first waiter among those of all callers.</summary>
    public (long Tag, long Arrival) Turn { get; set; }
}

/// <summary>A permit in its <see cref="Share"/>.</summary>
/// <param name="Holder">The caller's account when the permit first took something.</param>
/// <param name="Displaced">Is canceled if the permit is a place, and another caller takes it.</param>
internal sealed record Stake(Permit Permit, Share Share, Holder? Holder, CancellationTokenSource? Displaced)
{
    public CallLimits? Call => Permit.Caller?.MetLimits;
}

/// <summary>A permit that waits for a further amount. Its task completes when it has got that.</summary>
internal sealed class Waiter(Permit permit, long amount, Share share, long arrival)
    : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public Permit Permit => permit;

    public long Amount => amount;

    public Share Share => share;

    public long Arrival => arrival;
}
