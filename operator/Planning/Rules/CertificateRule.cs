// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Issues certificates before the pods need them, renews them after two thirds of their lifetime, and rotates certificate authorities
/// (CAs). The servers reload changed files, so no pod needs to restart.
/// </summary>
/// <remarks>
/// <para>
/// A CA is rotated in four stages, so that the members trust each other at all times: add the new CA to all trust bundles, make it the
/// signing CA, reissue all certificates, and remove the old CA. The kubelet updates mounted Secrets with a delay, so each stage waits until
/// the previous stage has reached all members.
/// </para>
/// <para>
/// The client port and the peer port have separate CAs. A client certificate is therefore never accepted on the peer port, where every
/// request is trusted.
/// </para>
/// </remarks>
internal static class CertificateRule
{
    /// <summary>Time allowed for a Secret update to reach all pods. The kubelet can take up to two minutes.</summary>
    private static readonly TimeSpan PropagationTime = TimeSpan.FromMinutes(5);

    /// <summary>A CA and the certificates that it signs. Holders of these certificates trust only this CA.</summary>
    private sealed record TrustDomain(string Authority, string CommonName, ImmutableArray<CertificateTask.IssueLeaf> Leaves)
    {
        /// <summary>How long the previous CA stays trusted after a planned rotation. A lost CA goes as soon as possible.</summary>
        public TimeSpan Overlap { get; init; }
    }

    public static Step? Decide(ClusterView view)
    {
        if (!view.Desired.Cluster.Spec.Tls.Enabled)
            return null;
        var issued = CertificateNames.InUseOrSpec(view.Desired.Cluster).Where(names => names.IssuedByOperator);
        return view.Deferred.FirstDue(issued.SelectMany(names => TrustDomains(view, names)).Select(domain => Issue(view, domain)))
            ?? SecretSwitchRule.Accept(view) ?? WaitForMissingSecret(view, CertificateNames.Of(view.Desired.Cluster));
    }

    public static Step.Wait WaitFor(string secret) =>
        new($"waiting for secret {secret}, which must contain tls.crt, tls.key and ca.crt", RequeueIntervals.Medium);

    private static Step.Wait? WaitForMissingSecret(ClusterView view, CertificateNames names) =>
        !names.IssuedByOperator && names.Leaves.FirstOrDefault(name => FindSecret(view, name)?.Certificate is null) is { } missing
            ? WaitFor(missing)
            : null;

    private static Step.IssueCertificates? Issue(ClusterView view, TrustDomain domain)
    {
        var authority = FindSecret(view, domain.Authority);
        if (authority?.Certificate is not { } signing)
        {
            var existingLeaves = domain.Leaves.Select(leaf => leaf.Secret).Where(name => FindSecret(view, name) is not null);
            return new(
                $"creating the certificate authority {domain.Authority}",
                new CertificateTask.CreateAuthority(domain.Authority, domain.CommonName, AuthorityLifetime(view), [.. existingLeaves]));
        }

        // An expired CA cannot sign, so it is replaced first.
        return CompleteLeaves(view, domain, authority)
            ?? (view.Now < signing.NotAfter ? RenewLeaf(view, domain, signing) : null)
            ?? (IsSignedBy(view, domain, signing) ? ReplaceAuthority(view, domain, authority, signing) : null);
    }

    /// <summary>Issues missing certificates and propagates trust bundle changes to the leaf Secrets.</summary>
    private static Step.IssueCertificates? CompleteLeaves(ClusterView view, TrustDomain domain, SecretView authority)
    {
        foreach (var task in domain.Leaves)
        {
            if (FindSecret(view, task.Secret) is not { Certificate: not null } leaf)
                return new($"issuing the certificate {task.Secret}", task);
            if (!leaf.Trusted.ToHashSet(StringComparer.Ordinal).SetEquals(authority.Trusted))
            {
                return new(
                    $"the CAs trusted by {task.Secret} have changed",
                    new CertificateTask.UpdateTrust(task.Secret, domain.Authority));
            }
        }

        return null;
    }

    /// <summary>Renews a certificate if necessary. A new CA is used for signing only after all members trust it.</summary>
    private static Step.IssueCertificates? RenewLeaf(ClusterView view, TrustDomain domain, CertificateView signing)
    {
        var isTrusted = HasPropagated(view, domain, secret => secret.TrustChangedAt);
        foreach (var task in domain.Leaves)
        {
            var certificate = FindSecret(view, task.Secret)!.Certificate!;
            var hasSameIssuer = certificate.IssuerDigest == signing.Digest;
            if (!hasSameIssuer && !isTrusted)
                continue;
            if (certificate.DueForRenewal(view.Now))
                return new($"renewing certificate {task.Secret}, which expires at {certificate.NotAfter:u}", task);
            if (!certificate.SubjectNames.SequenceEqual(task.SubjectNames))
                return new($"the subject names of certificate {task.Secret} have changed", task);
            if (!hasSameIssuer)
                return new($"renewing certificate {task.Secret}, because its CA is being replaced", task);
        }

        return null;
    }

    private static bool IsSignedBy(ClusterView view, TrustDomain domain, CertificateView signing) =>
        domain.Leaves.All(leaf => FindSecret(view, leaf.Secret)!.Certificate!.IssuerDigest == signing.Digest);

    /// <summary>Advances a CA rotation to its next stage once the previous stage has reached all members.</summary>
    private static Step.IssueCertificates? ReplaceAuthority(
        ClusterView view, TrustDomain domain, SecretView authority, CertificateView signing)
    {
        if (authority.NextAuthority is { } next)
        {
            return HasPropagated(view, domain, secret => secret.TrustChangedAt)
                ? new(
                    $"all members trust the next CA in {domain.Authority}",
                    new CertificateTask.SwitchAuthority(domain.Authority, next.Digest))
                : null;
        }

        if (authority.Trusted.Any(digest => digest != signing.Digest))
        {
            var overlaps = view.Now - authority.CertificateChangedAt < domain.Overlap;
            return !overlaps && HasPropagated(view, domain, secret => secret.CertificateChangedAt)
                ? new(
                    $"no member uses a certificate signed by the previous CA in {domain.Authority}",
                    new CertificateTask.DropOldAuthorities(domain.Authority, signing.Digest))
                : null;
        }

        return signing.DueForRenewal(view.Now)
            ? new(
                $"replacing the certificate authority {domain.Authority}, which expires at {signing.NotAfter:u}",
                new CertificateTask.AddNextAuthority(domain.Authority, domain.CommonName, AuthorityLifetime(view)))
            : null;
    }

    private static bool HasPropagated(ClusterView view, TrustDomain domain, Func<SecretView, DateTimeOffset?> changedAt) =>
        domain.Leaves.All(leaf =>
            FindSecret(view, leaf.Secret) is { } secret && changedAt(secret) is { } time && view.Now - time >= PropagationTime);

    private static IEnumerable<TrustDomain> TrustDomains(ClusterView view, CertificateNames names)
    {
        var cluster = view.Desired.Cluster;
        var (name, @namespace) = (view.Desired.Names.Cluster, view.Desired.Names.Namespace);
        yield return new TrustDomain(
            names.Authority,
            $"{name}.{@namespace} authority",
            [Leaf(names.Server, names.Authority, CertificateNames.ServerSubjects(cluster)), Leaf(names.Client, names.Authority, [])])
        {
            // Removing a CA ends its clients' connections. So it stays until their certificates have expired, but not until it has.
            Overlap = TimeSpan.FromDays(Math.Min(cluster.Spec.Tls.CertificateDays, cluster.Spec.Tls.AuthorityDays / 4.0)),
        };
        yield return new TrustDomain(
            names.PeerAuthority,
            $"{name}.{@namespace} peer authority",
            [Leaf(names.Peer, names.PeerAuthority, CertificateNames.PeerSubjects(cluster))]);

        CertificateTask.IssueLeaf Leaf(string secret, string authority, ImmutableArray<string> subjectNames) =>
            new(secret, authority, $"{secret}.{@namespace}", subjectNames, TimeSpan.FromDays(cluster.Spec.Tls.CertificateDays));
    }

    private static TimeSpan AuthorityLifetime(ClusterView view) => TimeSpan.FromDays(view.Desired.Cluster.Spec.Tls.AuthorityDays);

    private static SecretView? FindSecret(ClusterView view, string name) =>
        view.Observation.Secrets.FirstOrDefault(secret => secret.Name == name);
}
