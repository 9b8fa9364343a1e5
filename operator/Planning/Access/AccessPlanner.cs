// SPDX-License-Identifier: Apache-2.0


using static Raft.Operator.Planning.Access.AccessStep;

namespace Raft.Operator.Planning.Access;

/// <summary>
/// Plans the requests that give a cluster its declared users and roles. The operator can stop after any of them: it gets its own access
/// first, and enables authentication last.
/// </summary>
/// <remarks>
/// The cluster itself records which users and roles were declared, so they are also removed if a restore brings them back after their
/// resource was deleted. The markers contain a colon, which the names in resources cannot.
/// </remarks>
internal static class AccessPlanner
{
    public const string Root = "root";

    // Empty roles that mark the declared users. The API does not reveal whether a user can have a password.
    public const string CertificateMarker = "raft.io:certificate";
    public const string PasswordMarker = "raft.io:password";

    /// <summary>A user without credentials, whose roles are the declared ones.</summary>
    public const string RoleMarker = "raft.io:roles";

    /// <summary>The own role of root, while its password is declared.</summary>
    public const string RootMarker = DeclaredRoles.OwnRolePrefix + Root;

    /// <param name="desired">The declared users, whose first roles are their marker and their own role, and the declared roles.</param>
    /// <param name="self">The operator's user.</param>
    /// <param name="unconfirmed">The users whose declared passwords may differ from those in the cluster.</param>
    public static List<AccessStep> Plan(AccessState desired, AccessState actual, string self, IEnumerable<string> unconfirmed)
    {
        var obsoleteRoles = actual.Users.GetValueOrDefault(RoleMarker, []).Except(desired.Roles.Keys).Except([Root])
            .Where(_ => !desired.IsIncomplete).ToList();
        var roles = actual.Roles.Keys.Except(obsoleteRoles).Union(desired.Roles.Keys).Union([Root, CertificateMarker, PasswordMarker]);
        var obsoleteUsers = actual.Users.Where(user => user.Value.Any(role => role is CertificateMarker or PasswordMarker))
            .Select(user => user.Key).Except(desired.Users.Keys).Except([self, Root]).Where(_ => !desired.IsIncomplete);
        var keys = desired.Roles.SelectMany(role => ChangeRole(role.Key, role.Value, actual.Roles.GetValueOrDefault(role.Key, [])))
            .ToLookup(step => step is RevokeKeys);
        var rootRoles = actual.Users.GetValueOrDefault(Root) ?? (self == Root ? [] : null);
        List<AccessStep> steps =
        [
            .. Grant(self, [Root], actual.Users.GetValueOrDefault(self)),
            .. obsoleteUsers.Select(user => new DeleteUser(user)),
            .. obsoleteRoles.Contains(RootMarker) && rootRoles is not null ? [new RemovePassword(Root)] : (AccessStep[])[],
            .. obsoleteRoles.Select(role => new DeleteRole(role)),
            .. roles.Except(actual.Roles.Keys).Select(role => new AddRole(role)),
            .. Grant(RoleMarker, desired.Roles.Keys, actual.Users.GetValueOrDefault(RoleMarker)),
            .. keys[false],
            .. desired.Users.SelectMany(user => ChangeUser(
                user.Key, [.. user.Value.Intersect(roles)], actual.Users.GetValueOrDefault(user.Key)?.Except(obsoleteRoles).ToList())),
            .. keys[true], // last, so that a client keeps its watches if a permission moves to another of its roles
        ];
        if (desired.Roles.ContainsKey(RootMarker))
            steps.AddRange(Grant(Root, self == Root ? [RootMarker] : [RootMarker, Root], rootRoles));
        else if (desired.IsEnabled == true && self != Root)
            steps.AddRange(Grant(Root, [Root], rootRoles));

        // A new user already gets its password.
        steps.AddRange([.. unconfirmed.Where(user => !steps.Contains(new AddUser(user))).Select(user => new EnsurePassword(user))]);
        if (desired.IsEnabled is { } isEnabled && isEnabled != actual.IsEnabled)
            steps.Add(new SetAuthentication(isEnabled));
        return steps;
    }

    public static IEnumerable<AccessStep> Grant(string user, IEnumerable<string> roles, IReadOnlyList<string>? existing)
    {
        if (existing is null)
            yield return new AddUser(user);
        foreach (var role in roles.Except(existing ?? []))
            yield return new GrantRole(user, role);
    }

    private static AccessStep[] ChangeRole(string role, IReadOnlyList<KeyGrant> desired, IReadOnlyList<KeyGrant> actual) =>
    [
        .. desired.Except(actual).Select(keys => new GrantKeys(role, keys)),
        .. actual.ExceptBy(desired.Select(keys => (keys.Key, keys.End)), keys => (keys.Key, keys.End))
            .Select(keys => new RevokeKeys(role, keys)),
    ];

    /// <summary>Creates the user again if it lacks its marker or its own role, which discards other passwords and tokens.</summary>
    private static AccessStep[] ChangeUser(string user, List<string> desired, List<string>? actual) =>
        actual is not null && !desired.Take(2).All(actual.Contains)
            ? [new DeleteUser(user), .. Grant(user, desired, existing: null)]
            : [.. Grant(user, desired, actual), .. (actual ?? []).Except(desired).Select(role => new RevokeRole(user, role))];
}
