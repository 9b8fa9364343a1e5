// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.World.Checks;

namespace Raft.Simulation;

/// <summary>Catches and describes the exception that ends a failed run.</summary>
internal static class RunFailure
{
    /// <summary>Runs an action and returns a description of its failure, or null if it succeeds.</summary>
    public static string? Of(Action run) => Catch(run) is { } failure ? Describe(failure) : null;

    public static Exception? Catch(Action run)
    {
        try
        {
            run();
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }

    public static string Describe(Exception failure) =>
        failure is SafetyViolationException or InvariantViolationException ? failure.Message : failure.ToString();
}
