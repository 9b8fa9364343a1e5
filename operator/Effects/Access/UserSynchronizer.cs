// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text;
using k8s.Autorest;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Effects.Members;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Access;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Effects.Access;

/// <summary>Applies the declared users and roles to one cluster, and then publishes their credentials.</summary>
internal sealed class UserSynchronizer(IKubernetesClient kubernetes, RaftCluster cluster, DateTimeOffset now, CancellationToken stop)
{
    private const int PasswordBytesMax = 72;

    /// <param name="users">Copies of the resources. Each gets its <see cref="RaftUserStatus.Identity"/>.</param>
    /// <returns>Whether authentication is enabled, and the problems of resources by UID.</returns>
    /// <exception cref="StepRejectedException">The cluster cannot have users at present.</exception>
    public async Task<(bool IsEnabled, Dictionary<string, Finding> Problems)> RunAsync(List<RaftUser> users, List<RaftRole> roles)
    {
        var (leader, names) = (await FindLeaderAsync().ConfigureAwait(false), CertificateNames.Of(cluster));
        var own = await RequireAsync(names.Client).ConfigureAwait(false);
        var self = SecretReader.Read(own).CommonName ?? throw new StepRejectedException(
            $"the certificate in secret {names.Client} needs a common name, which becomes the operator's user");
        foreach (var user in users)
            user.Status.Identity ??= await FindIdentityAsync(user).ConfigureAwait(false);
        var declared = new DeclaredAccess(cluster, users, roles, self);
        var passwords = new Dictionary<string, string>();
        foreach (var (name, user) in declared.Users.Where(user => DeclaredAccess.UsesPassword(user.Resource)))
            passwords[name] = await ChoosePasswordAsync(user, declared.Problems).ConfigureAwait(false);

        using var member = new MemberClient(
            ClusterNames.Of(cluster).Host(leader.Name()), leader.Status.PodIP, ClusterNames.ClientPort, TlsCredentials.Parse(own.Data));
        var actual = await ApplyAsync(new AuthSession(member.Auth, passwords, stop), declared.State, self).ConfigureAwait(false);

        var authority = names.IssuedByOperator ? await RequireAsync(names.Authority).ConfigureAwait(false) : null;
        var secrets = new UserSecret(cluster, own, authority, now);
        foreach (var (name, user) in declared.Users)
        {
            // Without authentication, any certificate gives full access.
            var problem = actual.IsEnabled == false && declared.State.IsEnabled is null
                ? new(false, "AuthDisabled", $"permissions need authentication; set spec.auth.enabled in RaftCluster {cluster.Name()}")
                : await PublishAsync(secrets, user, name, passwords.GetValueOrDefault(name)).ConfigureAwait(false);
            if (user.Spec.Roles?.Except(actual.Roles.Keys).FirstOrDefault() is { } role)
                problem ??= new(false, "RoleNotFound", $"the role '{role}' does not exist; create a RaftRole for it");
            if (problem is not null)
                declared.Problems.TryAdd(user.Uid(), problem);
        }

        return (actual.IsEnabled == true, declared.Problems);
    }

    private static async Task<AccessState> ApplyAsync(AuthSession session, AccessState desired, string self)
    {
        var actual = await session.ReadAsync().ConfigureAwait(false);
        var steps = AccessPlanner.Plan(desired, actual, self);
        foreach (var step in steps)
            await session.ExecuteAsync(step).ConfigureAwait(false);
        if (steps.Count > 0)
            actual = await session.ReadAsync().ConfigureAwait(false); // also proves that the operator still has access
        if (actual.IsEnabled == true)
            await session.UpdatePasswordsAsync().ConfigureAwait(false);
        return actual;
    }

    /// <summary>Returns the identity of a user that has none in its status: that of its restored Secret, or else a new one.</summary>
    private async Task<string> FindIdentityAsync(RaftUser user)
    {
        var secret = user.GetAnnotation(Labels.Identity) is null ? null : await FindAsync(UserSecret.NameOf(user)).ConfigureAwait(false);
        return (UserSecret.BelongsTo(user, secret) ? secret.GetAnnotation(Labels.Identity) : null) ?? DeclaredAccess.IdentityOf(user);
    }

    private async Task<V1Pod> FindLeaderAsync()
    {
        if (!cluster.Spec.Tls.Enabled)
            throw new StepRejectedException("users need spec.tls.enabled, because the operator authenticates with its certificate");
        if (cluster.Status?.Mirroring == true)
            throw new StepRejectedException("users are applied after the cutover from etcd");
        return cluster.Status is { Bootstrapped: true, Leader: { } name }
            && await kubernetes.GetAsync<V1Pod>(name, cluster.Namespace(), stop).ConfigureAwait(false) is { Status.PodIP: not null } pod
                ? pod
                : throw new StepRejectedException($"users are applied once RaftCluster {cluster.Name()} has a leader");
    }

    private async Task<string> ChoosePasswordAsync(RaftUser user, Dictionary<string, Finding> problems)
    {
        if (user.Spec.PasswordSecretRef is { } source)
        {
            if (Clean(UserSecret.Text(await FindAsync(source.Name).ConfigureAwait(false), source.Key)) is { } given)
                return given;
            problems[user.Uid()] = new(
                false, "InvalidPassword", $"secret {source.Name} needs the key {source.Key} with 1 to {PasswordBytesMax} bytes");
        }

        var existing = await FindAsync(UserSecret.NameOf(user)).ConfigureAwait(false);
        return Clean(UserSecret.BelongsTo(user, existing) ? UserSecret.Text(existing, "password") : null)
            ?? RandomNumberGenerator.GetHexString(40);

        // A file usually ends with a line break.
        static string? Clean(string? text) =>
            text?.Trim('\uFEFF', '\r', '\n') is [_, ..] clean && Encoding.UTF8.GetByteCount(clean) <= PasswordBytesMax ? clean : null;
    }

    private async Task<Finding?> PublishAsync(UserSecret secrets, RaftUser user, string name, string? password)
    {
        try
        {
            var existing = await FindAsync(UserSecret.NameOf(user)).ConfigureAwait(false);
            if (existing is not null && !UserSecret.BelongsTo(user, existing))
                return new(false, "Conflict", $"secret {existing.Name()} does not belong to this user; delete it, or set spec.secretName");
            if (DeclaredAccess.IdentityOf(user) is var identity && user.GetAnnotation(Labels.Identity) != identity)
                await AnnotationPatch.SetAsync(kubernetes, user, Labels.Identity, identity, stop).ConfigureAwait(false);
            if (secrets.Build(user, name, password, existing) is { } next)
                await (existing is null ? kubernetes.CreateAsync(next, stop) : kubernetes.UpdateAsync(next, stop)).ConfigureAwait(false);
            return null;
        }
        catch (HttpOperationException error)
        {
            return new(false, "SecretRejected", error.Message);
        }
    }

    private Task<V1Secret?> FindAsync(string name) => kubernetes.GetAsync<V1Secret>(name, cluster.Namespace(), stop);

    private async Task<V1Secret> RequireAsync(string name) => await FindAsync(name).ConfigureAwait(false) is { } secret
        && (!CertificateNames.Of(cluster).IssuedByOperator || Ownership.Of(secret).IsOwnedBy(cluster))
            ? secret
            : throw new StepRejectedException($"secret {name} is missing, or does not belong to RaftCluster {cluster.Name()}");
}
