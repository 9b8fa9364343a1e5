// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Authentication;

/// <summary>The roles by which a member recognizes the users that the operator manages.</summary>
/// <remarks>The operator's planner compiles this file too, because it must not depend on the server or its protocol.</remarks>
internal static class DeclaredRoles
{
    /// <summary>Each declared user has one role with this prefix. No earlier or later user with the same name has that role.</summary>
    public const string OwnRolePrefix = "raft.io:user:";
}
