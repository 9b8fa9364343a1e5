// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Surroundings.Tests.Verdicts;

/// <summary>From the best to the worst.</summary>
internal enum ClientVerdict
{
    Unaffected,
    Late,

    /// <summary>The client received an error, and recovered.</summary>
    Error,
    Stuck,
    Wrong,
}

/// <summary>The verdict on one activity of one client in one trial.</summary>
/// <param name="Seconds">The longest time until it worked again, without the time in which no server could have served it.</param>
/// <param name="Detail">The first error, or what was wrong.</param>
internal sealed record ClientOutcome(string Client, string Activity, ClientVerdict Verdict, double Seconds = 0, string Detail = "")
{
    public string Subject => $"{Client} {Activity}";

    public bool HasRecovered => Verdict <= ClientVerdict.Error;

    /// <summary>The longest wait in seconds that did not count as late.</summary>
    public double Tolerance { get; init; }

    /// <summary>Whether the server has not even started, so that the trial shows nothing about the condition.</summary>
    public bool IsFailedStart => Subject == "trial start";

    /// <summary>The only outcome of a trial that could not be completed, for example because a member has exited.</summary>
    public static ClientOutcome OfBrokenTrial(bool hasStarted, string cause) =>
        new("trial", hasStarted ? "run" : "start", ClientVerdict.Wrong, Detail: cause);

    /// <summary>
    /// Whether the verdict is worse, or the recovery much slower. The pauses of TCP and of the libraries double with each attempt, so equal
    /// servers can differ by that factor.
    /// </summary>
    public bool IsWorseThan(ClientOutcome control) =>
        Verdict > control.Verdict || (HasRecovered && control.HasRecovered && Seconds > (2 * control.Seconds) + Tolerance);

    public override string ToString() => Verdict is ClientVerdict.Late or ClientVerdict.Error
        ? string.Create(CultureInfo.InvariantCulture, $"{Verdict}, {Seconds:0.0} s").ToLowerInvariant()
        : $"{Verdict}".ToLowerInvariant();
}
