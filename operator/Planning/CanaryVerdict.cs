// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning;

/// <summary>How the hash of the first upgraded member compares with those of the other members.</summary>
internal enum CanaryVerdict
{
    Agrees,

    /// <summary>The hashes differ, but do not prove that the canary is wrong.</summary>
    Differs,

    /// <summary>At least two other members agree with each other, and none with the canary.</summary>
    Outvoted,
}
