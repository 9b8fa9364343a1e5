// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Raft.Operator.Api;
using static Raft.Operator.Planning.Access.AccessPlanner;
using static Raft.Operator.Planning.Access.AccessStep;

namespace Raft.Operator.Planning.Access;

/// <summary>Plans what becomes of the users and roles that a promoted cluster has copied from its source.</summary>
/// <remarks>
/// The source's markers say that the copies are declared, so <see cref="AccessPlanner"/> would delete them. A <i>handover</i> exchanges
/// these markers once. After that, a copy stays until a declaration replaces it, or a user deletes it.
/// </remarks>
internal static partial class CopiedAccess
{
    /// <summary>The role that marks the copied users, and the user whose roles are the copied ones.</summary>
    public const string Marker = "raft.io:copied";

    /// <summary>Marks the operator's user if its name does not reveal it, so that a promoted standby can remove it.</summary>
    public const string OperatorMarker = "raft.io:operator";

    /// <summary>Followed by the cluster ID, it names the role that records the handover. A later standby has another ID.</summary>
    private const string Receipt = "raft.io:promoted:";

    /// <summary>Returns the desired state for <see cref="AccessPlanner"/>, which must delete nothing before the handover.</summary>
    public static AccessState Protect(RaftCluster cluster, AccessState desired, AccessState actual) =>
        AwaitsHandover(cluster, actual) ? desired with { IsIncomplete = true } : desired;

    /// <summary>Returns the steps that follow those of <see cref="AccessPlanner"/>. Repeat this until there are none.</summary>
    /// <param name="self">The operator's user.</param>
    public static List<AccessStep> Plan(RaftCluster cluster, AccessState desired, AccessState actual, string self)
    {
        List<AccessStep> steps = AwaitsHandover(cluster, actual) ? HandOver(desired, actual, self) : [.. Replace(desired, actual)];
        var receipt = Receipt + cluster.Status.ClusterId;
        if (IsPromoted(cluster) && !actual.Roles.ContainsKey(receipt))
            steps.AddRange([new AddRole(receipt), .. actual.Roles.Keys.Where(IsReceipt).Select(role => new DeleteRole(role))]);
        if (!IssuedOperatorName().IsMatch(self) && self != Root && !actual.Users.GetValueOrDefault(self, []).Contains(OperatorMarker))
            steps.AddRange([.. AddMissing(actual, OperatorMarker), new GrantRole(self, OperatorMarker)]);
        return steps;
    }

    public static IEnumerable<string> ListUsers(AccessState actual) =>
        actual.Users.Where(user => user.Value.Contains(Marker)).Select(user => user.Key).Order(StringComparer.Ordinal);

    /// <summary>Omits the own roles of users, which end with their user.</summary>
    public static IEnumerable<string> ListRoles(AccessState actual) =>
        actual.Users.GetValueOrDefault(Marker, []).Where(role => !IsOwnRole(role)).Order(StringComparer.Ordinal);

    /// <summary>Whether a standby has a copy of this user that may do more than is declared.</summary>
    public static bool ExceedsDeclaration(string user, AccessState desired, AccessState actual)
    {
        var (copied, declared) = (actual.Users.GetValueOrDefault(user, []), desired.Users[user]);
        var allowed = declared.SelectMany(role => desired.Roles.GetValueOrDefault(role) ?? actual.Roles.GetValueOrDefault(role, []))
            .ToList();
        return !declared.Contains(Root) && (copied.Contains(Root) || copied.SelectMany(role => actual.Roles.GetValueOrDefault(role, []))
            .Any(keys => !allowed.Exists(other => other.Covers(keys))));
    }

    /// <summary>Once the status shows applied users, any handover is over, even if a recovery has changed the ID since.</summary>
    private static bool AwaitsHandover(RaftCluster cluster, AccessState actual) => IsPromoted(cluster)
        && cluster.Status.Access?.AuthEnabled is null && !actual.Roles.ContainsKey(Receipt + cluster.Status.ClusterId);

    private static List<AccessStep> HandOver(AccessState desired, AccessState actual, string self)
    {
        var users = actual.Users.Where(user => user.Key is not (Root or RoleMarker or Marker) && user.Key != self)
            .ExceptBy(desired.Users.Keys, user => user.Key).ToLookup(user => IsOperator(user.Key, user.Value));
        var roles = actual.Roles.Keys.Except(desired.Roles.Keys)
            .Where(role => role is not (Root or CertificateMarker or PasswordMarker or OperatorMarker or Marker) && !IsReceipt(role))
            .ToList();
        return
        [
            .. users[true].Select(user => new DeleteUser(user.Key)),
            .. AddMissing(actual, Marker),
            .. users[false].SelectMany(user => (AccessStep[])
            [
                .. Grant(user.Key, [Marker], user.Value),
                .. user.Value.Intersect([CertificateMarker, PasswordMarker]).Select(role => new RevokeRole(user.Key, role)),
            ]),
            .. Grant(Marker, roles, actual.Users.GetValueOrDefault(Marker)),
            .. roles.Intersect(actual.Users.GetValueOrDefault(RoleMarker, [])).Select(role => new RevokeRole(RoleMarker, role)),
        ];
    }

    private static IEnumerable<AccessStep> Replace(AccessState desired, AccessState actual)
    {
        var declared = desired.Users.Select(user => WithoutSuffix(user.Key, user.Value)).ToHashSet(StringComparer.Ordinal);
        var replaced = ListUsers(actual).Where(user => declared.Contains(WithoutSuffix(user, actual.Users[user]))).ToList();
        var used = actual.Users.ExceptBy([Marker, .. replaced], user => user.Key).SelectMany(user => user.Value);
        var roles = actual.Users.GetValueOrDefault(Marker, []);
        return
        [
            .. replaced.Select(user => new DeleteUser(user)),
            .. roles.Intersect(desired.Roles.Keys).Select(role => new RevokeRole(Marker, role)),
            .. roles.Where(IsOwnRole).Except(desired.Roles.Keys).Except(used).Select(role => new DeleteRole(role)),
        ];
    }

    /// <summary>The suffix of a certificate's name is also that of the user's own role. Other names may contain colons.</summary>
    private static string WithoutSuffix(string user, IReadOnlyList<string> roles) =>
        user.LastIndexOf(':') is > 0 and var colon
        && roles.Any(role => IsOwnRole(role) && role.EndsWith(user[colon..], StringComparison.Ordinal))
            ? user[..colon]
            : user;

    private static AccessStep[] AddMissing(AccessState actual, string role) => actual.Roles.ContainsKey(role) ? [] : [new AddRole(role)];

    private static bool IsPromoted(RaftCluster cluster) => cluster.Status.Standby?.Phase == StandbyPhases.Promoted;

    private static bool IsOperator(string user, IReadOnlyList<string> roles) =>
        roles.Contains(OperatorMarker) || (roles is [Root] && IssuedOperatorName().IsMatch(user));

    private static bool IsOwnRole(string role) => role.StartsWith(DeclaredRoles.OwnRolePrefix, StringComparison.Ordinal);

    private static bool IsReceipt(string role) => role.StartsWith(Receipt, StringComparison.Ordinal);

    /// <summary>The common name in a client certificate that an operator has issued to itself: the Secret and its namespace.</summary>
    [GeneratedRegex(@"^[a-z0-9-]+-client-tls\.[a-z0-9-]+$")]
    private static partial Regex IssuedOperatorName();
}
