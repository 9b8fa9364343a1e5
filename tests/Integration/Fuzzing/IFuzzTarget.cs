// SPDX-License-Identifier: Apache-2.0

namespace Raft.Fuzzing.Tests;

/// <summary>A component that reads data from outside the process.</summary>
internal interface IFuzzTarget
{
    /// <summary>Name of the target and of its directory in the corpus.</summary>
    string Name { get; }

    /// <summary>Maximum number of bytes that an input may allocate on its thread, including garbage.</summary>
    long AllocationBytesMax { get; }

    /// <summary>Creates inputs in the current format. They are the starting point for mutations.</summary>
    IEnumerable<(string Name, byte[] Input)> CreateSeeds();

    /// <summary>
    /// Processes an input and returns the outcome, which starts with "accepted" or "rejected". Documented exceptions count as a rejection;
    /// all others are failures.
    /// </summary>
    string Run(byte[] input);
}

/// <summary>Thrown when the component under test misbehaves without throwing an exception itself.</summary>
/// <param name="finding">The violation.</param>
internal sealed class FuzzFindingException(string finding) : Exception(finding);
