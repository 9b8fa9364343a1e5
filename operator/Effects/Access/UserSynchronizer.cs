// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Grpc.Core;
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

/// <summary>The result of applying the users and roles of a cluster.</summary>
/// <param name="Problems">The problems of resources, by UID.</param>
/// <param name="RootProblem">Why the password of root cannot be used, or null.</param>
internal sealed record AppliedUsers(bool IsAuthEnabled, Dictionary<string, Finding> Problems, string? RootProblem)
{
    /// <inheritdoc cref="AccessStatus.CopiedUsers"/>
    public List<string>? CopiedUsers { get; init; }

    /// <inheritdoc cref="AccessStatus.CopiedRoles"/>
    public List<string>? CopiedRoles { get; init; }
}

/// <summary>Applies the declared users and roles to one cluster, and then publishes their credentials.</summary>
/// <remarks>The users of a standby are those of its source, so it only gets the credentials.</remarks>
/// <param name="executed">Called after each step.</param>
internal sealed class UserSynchronizer(
    IKubernetesClient kubernetes, RaftCluster cluster, ConfirmedPasswords confirmed, Action<AccessStep> executed, DateTimeOffset now,
    CancellationToken stop)
{
    private const int PasswordBytesMax = 72;

    private bool IsStandby => cluster.Status.Standby.IsStandby();

    /// <param name="users">Copies of the resources. Each gets its <see cref="RaftUserStatus.Identity"/>.</param>
    /// <exception cref="StepRejectedException">A step has failed, or something that it needs is missing.</exception>
    public async Task<AppliedUsers> RunAsync(List<RaftUser> users, List<RaftRole> roles)
    {
        var names = CertificateNames.Of(cluster);
        var own = await RequireAsync(names.Client).ConfigureAwait(false);
        var self = SecretReader.Read(own).CommonName ?? throw new StepRejectedException(
            $"the certificate in secret {names.Client} needs a common name, which becomes the operator's user");
        foreach (var user in users)
            user.Status.Identity ??= await FindIdentityAsync(user).ConfigureAwait(false);

        var members = DeclaredAccess.IsDisablingAuthentication(cluster) ? cluster.Status.Members : null;
        var pods = await Task.WhenAll((members ?? []).Select(member => kubernetes.GetAsync<V1Pod>(member.Name, cluster.Namespace(), stop)))
            .ConfigureAwait(false);
        var declared = new DeclaredAccess(cluster, users, roles, self, pods.OfType<V1Pod>());
        var (passwords, rootProblem) = (new Dictionary<string, string>(), (string?)null);
        foreach (var (name, user) in declared.Users.Where(user => DeclaredAccess.UsesPassword(user.Resource)))
            passwords[name] = await ChoosePasswordAsync(user, declared.Problems).ConfigureAwait(false);
        if (cluster.Spec.Auth?.RootPasswordSecretRef is { } source)
        {
            if (await ReadPasswordAsync(source).ConfigureAwait(false) is { } password)
                passwords[AccessPlanner.Root] = password;
            else
                rootProblem = $"spec.auth.rootPasswordSecretRef: {DescribeMissing(source)}";
        }

        using var leader = await ConnectAsync(own).ConfigureAwait(false);
        var session = new AuthSession(leader, passwords, confirmed, stop);
        var actual = await session.ReadAsync().ConfigureAwait(false);
        if (!IsStandby)
            actual = await ApplyAsync(session, declared.State, actual, self).ConfigureAwait(false);
        var authority = names.IssuedByOperator ? await RequireAsync(names.Authority).ConfigureAwait(false) : null;
        var secrets = new UserSecret(cluster, own, authority, now);
        foreach (var (name, user) in declared.Users)
        {
            var problem = FindExcess(name, user, declared.State, actual)
                ?? await PublishAsync(secrets, user, name, passwords.GetValueOrDefault(name)).ConfigureAwait(false);
            if (user.Spec.Roles?.Except(actual.Roles.Keys).Except(declared.State.Roles.Keys).Except([AccessPlanner.Root])
                .FirstOrDefault() is { } role)
                problem ??= new(false, "RoleNotFound", $"the role '{role}' does not exist; create a RaftRole for it");
            if (problem is not null)
                declared.Problems.TryAdd(user.Uid(), problem);
        }

        return new(actual.IsEnabled == true, declared.Problems, rootProblem)
        {
            CopiedUsers = CopiedAccess.ListUsers(actual).ToList() is [_, ..] copiedUsers ? copiedUsers : null,
            CopiedRoles = CopiedAccess.ListRoles(actual).ToList() is [_, ..] copiedRoles ? copiedRoles : null,
        };
    }

    private static string DescribeMissing(SecretKeyReference source) =>
        $"secret {source.Name} needs the key {source.Key} with 1 to {PasswordBytesMax} bytes";

    /// <summary>Returns null for an invalid password. A file usually ends with a line break.</summary>
    private static string? Clean(string? text) =>
        text?.Trim('\uFEFF', '\r', '\n') is [_, ..] clean && Encoding.UTF8.GetByteCount(clean) <= PasswordBytesMax ? clean : null;

    /// <summary>Returns why a Secret would give more access than the user declares, or null.</summary>
    private Finding? FindExcess(string name, RaftUser user, AccessState desired, AccessState actual) =>
        (actual.IsEnabled, cluster.Spec.Auth?.Enabled) switch
        {
            (false, true or null) when IsStandby => new(
                false, "AuthDisabled",
                "a Secret would give full access to the standby; enable authentication in the source, or wait for the promotion"),
            (false, null) =>
                new(false, "AuthDisabled", $"permissions need authentication; set spec.auth.enabled in RaftCluster {cluster.Name()}"),

            // Only a generated password is certain not to be that of the copied user.
            _ when DeclaredAccess.UsesPassword(user) && user.Spec.PasswordSecretRef is null => null,
            (true, _) when IsStandby && CopiedAccess.ExceedsDeclaration(name, desired, actual) => new(
                false, "CopyHasMoreRights",
                $"the Secret could give the wider rights of the source's user '{name}'; declare those, or use another spec.name"),
            _ => null,
        };

    private async Task<AccessState> ApplyAsync(AuthSession session, AccessState desired, AccessState actual, string self)
    {
        // The declared users come first, because their applications are waiting.
        var steps = AccessPlanner.Plan(CopiedAccess.Protect(cluster, desired, actual), actual, self, session.Unconfirmed);
        actual = await ExecuteAsync(session, steps).ConfigureAwait(false) ?? actual;
        while (await ExecuteAsync(session, CopiedAccess.Plan(cluster, desired, actual, self)).ConfigureAwait(false) is { } changed)
            actual = changed;
        return actual;
    }

    /// <summary>Returns the resulting state, or null if there are no steps.</summary>
    private async Task<AccessState?> ExecuteAsync(AuthSession session, List<AccessStep> steps)
    {
        foreach (var step in steps)
        {
            try
            {
                await session.ExecuteAsync(step).ConfigureAwait(false);
            }
            catch (RpcException error) when (!stop.IsCancellationRequested)
            {
                throw new StepRejectedException($"{step} failed: {CallFailure.Describe(error)}");
            }

            executed(step);
        }

        // Reading again also proves that the operator still has access.
        return steps.Count == 0 ? null : await session.ReadAsync().ConfigureAwait(false);
    }

    /// <summary>Returns the identity of a user that has none in its status: that of its restored Secret, or else a new one.</summary>
    private async Task<string> FindIdentityAsync(RaftUser user)
    {
        var secret = user.GetAnnotation(Labels.Identity) is null ? null : await FindAsync(SecretLayout.NameOf(user)).ConfigureAwait(false);
        return (UserSecret.BelongsTo(user, secret) ? secret.GetAnnotation(Labels.Identity) : null) ?? DeclaredAccess.IdentityOf(user);
    }

    private async Task<MemberClient> ConnectAsync(V1Secret own) =>
        await kubernetes.GetAsync<V1Pod>(cluster.Status.Leader!, cluster.Namespace(), stop).ConfigureAwait(false)
            is { Status.PodIP: { } address } pod
            ? new(ClusterNames.Of(cluster).Host(pod.Name()), address, ClusterNames.ClientPort, TlsCredentials.Parse(own.Data))
            : throw new StepRejectedException($"the leader {cluster.Status.Leader} is not running");

    private async Task<string?> ReadPasswordAsync(SecretKeyReference source) =>
        Clean(UserSecret.Text(await FindAsync(source.Name).ConfigureAwait(false), source.Key));

    private async Task<string> ChoosePasswordAsync(RaftUser user, Dictionary<string, Finding> problems)
    {
        if (user.Spec.PasswordSecretRef is { } source)
        {
            if (await ReadPasswordAsync(source).ConfigureAwait(false) is { } given)
                return given;
            problems[user.Uid()] = new(false, "InvalidPassword", DescribeMissing(source));
        }

        var existing = await FindAsync(SecretLayout.NameOf(user)).ConfigureAwait(false);
        return Clean(UserSecret.BelongsTo(user, existing) ? UserSecret.Text(existing, "password") : null)
            ?? confirmed.Generate(user.Uid());
    }

    private async Task<Finding?> PublishAsync(UserSecret secrets, RaftUser user, string name, string? password)
    {
        try
        {
            var existing = await FindAsync(SecretLayout.NameOf(user)).ConfigureAwait(false);
            if (existing is not null && !UserSecret.BelongsTo(user, existing))
                return new(false, "Conflict", $"secret {existing.Name()} does not belong to this user; delete it, or set spec.secretName");
            if (DeclaredAccess.IdentityOf(user) is var identity && user.GetAnnotation(Labels.Identity) != identity)
                await AnnotationPatch.SetAsync(kubernetes, user, Labels.Identity, identity, stop).ConfigureAwait(false);
            if (secrets.Build(user, name, password, existing, out var mistake) is { } next)
                await (existing is null ? kubernetes.CreateAsync(next, stop) : kubernetes.UpdateAsync(next, stop)).ConfigureAwait(false);
            confirmed.MarkPublished(user.Uid());
            return mistake;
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
