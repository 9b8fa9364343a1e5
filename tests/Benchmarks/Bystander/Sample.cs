// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Grpc.Core;

namespace Raft.Benchmarks.Bystander;

/// <summary>The ordinary things that the bystander does.</summary>
internal enum Activity
{
    Put,
    Get,
    Event,
    Lock,
    Renewal,
    Page,
    Connection,

    /// <summary>Reading the first key of the disturbed prefix, which happens only after the disturbance.</summary>
    Prefix,
}

internal enum CallOutcome
{
    Served,

    /// <summary>The member has answered with <c>ResourceExhausted</c>.</summary>
    Refused,

    /// <summary>Any other error, or no answer in time.</summary>
    Failed,
}

/// <summary>One attempt of the bystander. Its times are those of <see cref="Stopwatch"/>, which all processes share.</summary>
internal sealed record Sample(Activity Activity, long Started, long Ended, CallOutcome Outcome)
{
    public double Milliseconds => Stopwatch.GetElapsedTime(Started, Ended).TotalMilliseconds;

    public static CallOutcome Classify(Exception? error) => error switch
    {
        null => CallOutcome.Served,
        RpcException { StatusCode: StatusCode.ResourceExhausted } => CallOutcome.Refused,
        _ => CallOutcome.Failed,
    };
}
