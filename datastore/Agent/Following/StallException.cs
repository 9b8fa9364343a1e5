// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Following;

/// <summary>The standby cannot follow its source until a user acts. It keeps its data.</summary>
/// <param name="isDivergence">Whether the histories differ, which no user can repair.</param>
internal sealed class StallException(string message, bool isDivergence = false) : Exception(message)
{
    /// <summary>The choices of a user once the source has begun another history.</summary>
    public const string Choices =
        "the standby may hold writes that the source lacks. To keep them, take a backup of the standby, or stop the source and force the "
        + "promotion. To follow the source, create a new standby";

    public bool IsDivergence => isDivergence;

    public static StallException Diverged(string cause) => new($"{cause}; {Choices}", isDivergence: true);
}
