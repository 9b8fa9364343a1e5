// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Following;

/// <summary>The standby cannot follow its source until a user acts. It keeps its data.</summary>
/// <param name="isDivergence">Whether the histories differ, which no user can repair.</param>
internal sealed class StallException(string message, bool isDivergence = false) : Exception(message)
{
    public bool IsDivergence => isDivergence;
}
