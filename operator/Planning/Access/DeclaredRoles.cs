// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Access;

/// <summary>The roles by which the operator recognizes the users that it manages.</summary>
internal static class DeclaredRoles
{
    /// <summary>Each declared user has one role with this prefix. No earlier or later user with the same name has that role.</summary>
    public const string OwnRolePrefix = "raft.io:user:";
}
