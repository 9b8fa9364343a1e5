// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Settings;
using Raft.Storage;

namespace Raft.Server.Lifecycle.Starting;

/// <summary>Creates the error for a member that has lost its data, and therefore cannot rejoin under its old ID.</summary>
internal static class LostData
{
    /// <param name="identity">The member's current identity.</param>
    /// <param name="problem">The phrase that follows the member's name in the message, for example "was started before".</param>
    /// <param name="source">The peer that reported the problem.</param>
    /// <param name="isRestored">Whether the directory has just been restored.</param>
    public static CannotStartException CreateError(
        MemberIdentity identity, ServerOptions options, string problem, string source, bool isRestored = false) =>
        new($"Member {identity.Name} ({identity.MemberId:x}) {problem}, according to {source}, but its data directory "
            + $"'{options.DataDirectory}' does not contain its earlier data. Without this data, it could cause the loss of "
            + "committed entries."
            + (isRestored ? " If you are restoring all members, keep this directory: stop the others, and start this one again." : ""))
        { IsWrongDirectory = true, MemberId = identity.MemberId };
}
