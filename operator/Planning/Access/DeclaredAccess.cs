// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Access;

/// <summary>Combines the RaftUsers and RaftRoles of a cluster into its desired users and roles.</summary>
internal sealed class DeclaredAccess
{
    /// <summary>The limit for the common name of a certificate.</summary>
    private const int NameLengthMax = 64;

    /// <param name="self">The operator's user.</param>
    /// <param name="pods">The members' pods. They matter only while <see cref="IsDisablingAuthentication"/>.</param>
    public DeclaredAccess(
        RaftCluster cluster, IEnumerable<RaftUser> users, IEnumerable<RaftRole> roles, string self, IEnumerable<V1Pod>? pods = null)
    {
        State = new(MustKeepAuthentication(cluster, pods ?? []) ? null : cluster.Spec.Auth?.Enabled, [], []);
        if (cluster.Spec.Auth?.RootPasswordSecretRef is not null)
            State.Roles[AccessPlanner.RootMarker] = [];
        foreach (var (name, role) in Accept(roles, role => role.Spec, reserved: AccessPlanner.Root))
            State.Roles[name] = ReadPermissions(role, role.Spec);
        Users =
        [
            .. Accept(users, user => user.Spec, reserved: self).Select(user =>
                user.Resource.Spec.Name is null && !UsesPassword(user.Resource) && CertificateNames.Of(cluster).IssuedByOperator
                    ? user with { Name = MakeUnique(user.Name, user.Resource) } // certificates cannot be revoked
                    : user),
        ];
        foreach (var (name, user) in Users)
        {
            var own = DeclaredRoles.OwnRolePrefix + MakeUnique(user.Name(), user);
            var marker = UsesPassword(user) ? AccessPlanner.PasswordMarker : AccessPlanner.CertificateMarker;
            State.Roles[own] = ReadPermissions(user, user.Spec);
            State.Users[name] = [marker, own, .. user.Spec.Roles ?? []];
        }
    }

    public AccessState State { get; }

    /// <summary>The resources that apply, with their user names.</summary>
    public IReadOnlyList<(string Name, RaftUser Resource)> Users { get; }

    /// <summary>The problems of resources, by UID.</summary>
    public Dictionary<string, Finding> Problems { get; } = [];

    public static bool UsesPassword(RaftUser user) =>
        user.Spec is { Authentication: RaftUserSpec.Password } or { Authentication: null, PasswordSecretRef: not null };

    /// <inheritdoc cref="RaftUserStatus.Identity"/>
    public static string IdentityOf(RaftUser user) => user.Status?.Identity ?? user.Uid().Split('-')[0];

    public static bool IsDisablingAuthentication(RaftCluster cluster) =>
        cluster is { Spec.Auth.Enabled: false, Status.Access.AuthEnabled: true };

    /// <summary>
    /// For open access, members that still run with <c>--require-auth</c> would reject their clients. For protection by certificates,
    /// passwords protect the members that do not require certificates yet.
    /// </summary>
    private static bool MustKeepAuthentication(RaftCluster cluster, IEnumerable<V1Pod> pods) =>
        IsDisablingAuthentication(cluster) && (ClientModes.IsRelaxed(cluster.Spec.Tls.ClientMode)
            ? cluster.Status.Conditions?.Any(one =>
                one is { Type: ConditionTypes.UpToDate, Status: "True" } && one.ObservedGeneration == cluster.Generation()) != true
            : pods.Any(pod => pod.Spec.Containers.Any(container => container.Args?.Contains(ServerFlags.OptionalCertificates) == true)));

    private static string MakeUnique(string name, RaftUser user)
    {
        var suffix = $":{IdentityOf(user)}";
        return name[..Math.Min(name.Length, NameLengthMax - suffix.Length)] + suffix;
    }

    private IEnumerable<(string Name, T Resource)> Accept<T>(IEnumerable<T> resources, Func<T, RaftRoleSpec> getSpec, string reserved)
        where T : IRaftResource
    {
        var owners = new Dictionary<string, string>();
        foreach (var resource in resources.OrderBy(one => one.CreationTimestamp()).ThenBy(one => one.Name(), StringComparer.Ordinal))
        {
            var name = getSpec(resource).Name ?? resource.Name();
            State.IsIncomplete |= resource.Unreadable is not null;
            if (resource.Unreadable is { } unreadable)
                Problems[resource.Uid()] = Finding.Unreadable(unreadable);
            else if (name == AccessPlanner.Root && resource is RaftUser)
                Problems[resource.Uid()] = new(false, "InvalidName", "to give root a password, set spec.auth.rootPasswordSecretRef");
            else if (name == reserved || name.Length > NameLengthMax)
                Problems[resource.Uid()] = new(false, "InvalidName", $"'{name}' is reserved or too long; set spec.name to another name");
            else if (!owners.TryAdd(name, resource.Name()))
                Problems[resource.Uid()] = new(false, "Conflict", $"the older {resource.Kind} {owners[name]} declares the name '{name}'");
            else
                yield return (name, resource);
        }
    }

    private List<KeyGrant> ReadPermissions(IKubernetesObject<V1ObjectMeta> resource, RaftRoleSpec spec)
    {
        var grants = (spec.Permissions ?? []).Select(KeyGrant.From).ToList();
        if (grants.IndexOf(null) is >= 0 and var index)
        {
            Problems[resource.Uid()] = new(
                false, "InvalidPermission", $"spec.permissions[{index}] needs a prefix, a key, or a key and a greater rangeEnd");
        }

        // A role has only one permission per range.
        return
        [
            .. grants.OfType<KeyGrant>().Distinct().GroupBy(grant => (grant.Key, grant.End))
                .Select(same => same.Count() == 1 ? same.First() : same.First() with { Access = PermissionSpec.ReadWrite }),
        ];
    }
}
