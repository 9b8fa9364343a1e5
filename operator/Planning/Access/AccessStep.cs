// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Access;

/// <summary>One change to the users and roles of a cluster.</summary>
internal abstract record AccessStep
{
    public sealed record AddUser(string User) : AccessStep;

    public sealed record DeleteUser(string User) : AccessStep;

    /// <summary>Gives the user its declared password, unless it already has it.</summary>
    public sealed record EnsurePassword(string User) : AccessStep;

    public sealed record RemovePassword(string User) : AccessStep;

    public sealed record GrantRole(string User, string Role) : AccessStep;

    public sealed record RevokeRole(string User, string Role) : AccessStep;

    public sealed record AddRole(string Role) : AccessStep;

    public sealed record DeleteRole(string Role) : AccessStep;

    public sealed record GrantKeys(string Role, KeyGrant Keys) : AccessStep;

    public sealed record RevokeKeys(string Role, KeyGrant Keys) : AccessStep;

    public sealed record SetAuthentication(bool IsEnabled) : AccessStep;
}
