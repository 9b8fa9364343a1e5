// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests;

/// <summary>
/// Simulates certificates over their whole lifetime. After each change, pods can use the previous version of a Secret for up to five
/// minutes. The tests verify that all possible combinations of versions trust each other.
/// </summary>
public sealed class CertificateRuleTests
{
    private static readonly TimeSpan PropagationTime = TimeSpan.FromMinutes(5);
    private static readonly TrustDomain Clients = new("store-ca", "store-server-tls", "store-client-tls");
    private static readonly TrustDomain Peers = new("store-ca-peers", "store-peer-tls");

    private readonly ObservationBuilder _builder = new(TestResources.Cluster(configure: spec =>
    {
        spec.Tls.Enabled = true;
        spec.DisruptionBudget.Enabled = false;
    }));

    private readonly Dictionary<string, SecretView> _secrets = [];
    private readonly List<LeafVersion> _versions = [];
    private int _tasks;

    /// <summary>A CA, and the Secrets whose certificates it signs.</summary>
    private sealed record TrustDomain(string Authority, params string[] Leaves);

    /// <summary>A version of a Secret with a leaf certificate.</summary>
    private sealed record LeafVersion(DateTimeOffset Created, string Secret, string Issuer, ImmutableArray<string> Trusted);

    [Fact]
    public void Issues_all_certificates_and_leaves_them_unchanged_until_renewal_is_due()
    {
        Run(TimeSpan.FromMinutes(1));
        Assert.Equal(
            ["store-ca", "store-ca-peers", "store-client-tls", "store-peer-tls", "store-server-tls"],
            _secrets.Keys.Order(StringComparer.Ordinal));

        var tasks = _tasks;
        Run(TimeSpan.FromDays(59));
        Assert.Equal(tasks, _tasks);
    }

    [Fact]
    public void Renews_certificates_after_two_thirds_of_their_lifetime()
    {
        Run(TimeSpan.FromMinutes(1));
        var before = _secrets["store-server-tls"].Certificate!;

        Run(TimeSpan.FromDays(61));

        var after = _secrets["store-server-tls"].Certificate!;
        Assert.NotEqual(before.Digest, after.Digest);
        Assert.Equal(before.IssuerDigest, after.IssuerDigest);
        Assert.True(after.NotAfter > before.NotAfter);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(4000)]
    public void Replaces_expired_certificates_and_CAs_of_a_parked_cluster(int days)
    {
        Run(TimeSpan.FromMinutes(1));
        (_builder.Cluster.Spec.Hibernated, _builder.StatefulSet!.Spec.Replicas) = (true, 0);
        _builder.Now += TimeSpan.FromDays(days);
        Run(TimeSpan.FromMinutes(20));
        Assert.All(_secrets.Values, secret => Assert.False(secret.Certificate!.DueForRenewal(_builder.Now)));
    }

    [Fact]
    public void Client_and_peer_certificates_use_separate_CAs()
    {
        Run(TimeSpan.FromMinutes(1));

        AssertTrustsOnlyItsAuthority(Clients);
        AssertTrustsOnlyItsAuthority(Peers);
        Assert.NotEqual(_secrets["store-ca"].Certificate!.Digest, _secrets["store-ca-peers"].Certificate!.Digest);
    }

    [Fact]
    public void Rotates_CAs_without_interrupting_trust()
    {
        Run(TimeSpan.FromMinutes(1));
        var before = _secrets.ToDictionary();

        StartReplacementOfAuthorities();
        Run(TimeSpan.FromHours(1));

        // An application can still be connected with a certificate of the previous CA.
        AssertTrustsOnlyItsAuthority(Peers);
        Run(TimeSpan.FromDays(89));
        Assert.Contains(before[Clients.Authority].Certificate!.Digest, _secrets["store-server-tls"].Trusted);
        Run(TimeSpan.FromDays(2));
        foreach (var domain in (TrustDomain[])[Clients, Peers])
        {
            Assert.NotEqual(before[domain.Authority].Certificate!.Digest, _secrets[domain.Authority].Certificate!.Digest);
            AssertTrustsOnlyItsAuthority(domain);
        }
    }

    [Theory]
    [InlineData("store-ca")]
    [InlineData("store-ca-peers")]
    public void Replaces_a_deleted_CA_without_interrupting_trust(string deleted)
    {
        Run(TimeSpan.FromHours(1));
        var before = _secrets.ToDictionary();

        _secrets.Remove(deleted);
        Run(TimeSpan.FromHours(1));

        var (replaced, other) = deleted == Clients.Authority ? (Clients, Peers) : (Peers, Clients);
        Assert.NotEqual(before[deleted].Certificate!.Digest, _secrets[deleted].Certificate!.Digest);
        AssertTrustsOnlyItsAuthority(replaced);
        Assert.All(other.Leaves.Append(other.Authority), name => Assert.Same(before[name], _secrets[name]));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(6)]
    [InlineData(9)]
    [InlineData(12)]
    public void Replaces_a_CA_that_is_deleted_during_its_rotation(int minutes)
    {
        Run(TimeSpan.FromHours(1));

        StartReplacementOfAuthorities();
        Run(TimeSpan.FromMinutes(minutes));
        _secrets.Remove(Clients.Authority);
        _secrets.Remove(Peers.Authority);
        Run(TimeSpan.FromHours(1));

        AssertTrustsOnlyItsAuthority(Clients);
        AssertTrustsOnlyItsAuthority(Peers);
    }

    [Fact]
    public void Secret_names_do_not_collide_between_similarly_named_clusters()
    {
        string[] suffixes = ["", "-ca", "-peer", "-peers", "-ca-peers", "-server", "-client", "-tls"];
        var secrets = suffixes.SelectMany(suffix =>
        {
            var cluster = TestResources.Cluster();
            cluster.Metadata.Name = $"store{suffix}";
            return CertificateNames.Of(cluster).All;
        }).ToList();

        Assert.Equal(secrets.Distinct().Count(), secrets.Count);
    }

    [Fact]
    public void Waits_for_user_provided_secrets_and_never_changes_them()
    {
        var tls = _builder.Cluster.Spec.Tls;
        (tls.ServerSecretName, tls.PeerSecretName, tls.OperatorSecretName) = ("own-server", "own-peer", "own-operator");
        foreach (var name in (string[])["own-server", "own-peer", "own-operator"])
        {
            Assert.Contains(name, _builder.PlanStep<Step.Wait>().Reason, StringComparison.Ordinal);
            _secrets[name] = NewSecret(name, owner: null) with { Certificate = NewCertificate("own", "own authority", TimeSpan.FromDays(1)) };
            _builder.Secrets = [.. _secrets.Values];
        }

        Assert.NotEqual("certificates", _builder.Plan().Rule);
        _builder.Now += TimeSpan.FromDays(2);
        Assert.NotEqual("certificates", _builder.Plan().Rule);
    }

    private void AssertTrustsOnlyItsAuthority(TrustDomain domain)
    {
        var authority = _secrets[domain.Authority].Certificate!.Digest;
        foreach (var leaf in domain.Leaves.Select(name => _secrets[name]))
        {
            Assert.Equal(authority, leaf.Certificate!.IssuerDigest);
            Assert.Equal([authority], leaf.Trusted);
        }
    }

    /// <summary>Advances the clock by two thirds of the 3,650-day CA lifetime, which triggers a rotation.</summary>
    private void StartReplacementOfAuthorities() => _builder.Now += TimeSpan.FromDays(2434);

    /// <summary>Plans and executes steps every 30 simulated seconds, or every hour if the duration exceeds one day.</summary>
    private void Run(TimeSpan duration)
    {
        var interval = duration > TimeSpan.FromDays(1) ? TimeSpan.FromHours(1) : TimeSpan.FromSeconds(30);
        for (var end = _builder.Now + duration; _builder.Now < end; _builder.Now += interval)
        {
            while (true)
            {
                _builder.Secrets = [.. _secrets.Values];
                if (_builder.Plan().Step is not Step.IssueCertificates { Task: var task })
                    break;
                Execute(task);
                AssertMutualTrust();
            }
        }
    }

    private void Execute(CertificateTask task)
    {
        Assert.True(++_tasks < 100, "the operator changes certificates in an endless loop");
        var secret = _secrets.GetValueOrDefault(task.Secret) ?? NewSecret(task.Secret, _builder.Cluster);
        _secrets[task.Secret] = task switch
        {
            CertificateTask.CreateAuthority create => secret with
            {
                Certificate = NewCertificate($"authority-{_tasks}", null, create.Lifetime),
                Trusted = [$"authority-{_tasks}", .. create.Leaves.SelectMany(leaf => _secrets[leaf].Trusted).Distinct()],
            },
            CertificateTask.AddNextAuthority add => secret with
            {
                NextAuthority = NewCertificate($"authority-{_tasks}", null, add.Lifetime),
                Trusted = secret.Trusted.Add($"authority-{_tasks}"),
            },
            CertificateTask.SwitchAuthority =>
                secret with { Certificate = secret.NextAuthority, NextAuthority = null, CertificateChangedAt = _builder.Now },
            CertificateTask.DropOldAuthorities drop => secret with { Trusted = [drop.KeepDigest] },
            CertificateTask.UpdateTrust trust => secret with { Trusted = _secrets[trust.Authority].Trusted, TrustChangedAt = _builder.Now },
            CertificateTask.IssueLeaf leaf => IssueLeaf(secret, leaf),
            _ => throw new ArgumentException($"unknown task {task}", nameof(task)),
        };
        if (_secrets[task.Secret] is { Certificate.IssuerDigest: { } issuer } changed)
            _versions.Add(new LeafVersion(_builder.Now, task.Secret, issuer, changed.Trusted));
    }

    private SecretView IssueLeaf(SecretView secret, CertificateTask.IssueLeaf task)
    {
        var authority = _secrets[task.Authority];
        var certificate = NewCertificate($"leaf-{_tasks}", authority.Certificate!.Digest, task.Lifetime);
        return secret with
        {
            Certificate = certificate with
            {
                SubjectNames = task.SubjectNames,
                NotAfter = certificate.NotAfter < authority.Certificate.NotAfter ? certificate.NotAfter : authority.Certificate.NotAfter,
            },
            CertificateChangedAt = _builder.Now,
            TrustChangedAt = secret.Trusted.SequenceEqual(authority.Trusted) ? secret.TrustChangedAt : _builder.Now,
            Trusted = authority.Trusted,
        };
    }

    /// <summary>Verifies that all Secret versions that may still be mounted trust each other.</summary>
    private void AssertMutualTrust()
    {
        var inUse = _versions.GroupBy(version => version.Secret).SelectMany(versions => versions.Where((_, index) =>
            versions.ElementAtOrDefault(index + 1) is not { } next || _builder.Now - next.Created < PropagationTime)).ToList();
        foreach (var one in inUse)
        {
            foreach (var other in inUse.Where(other => Peers.Leaves.Contains(one.Secret) == Peers.Leaves.Contains(other.Secret)))
                Assert.True(other.Trusted.Contains(one.Issuer), $"{other.Secret} does not trust {one.Issuer}, which signed {one.Secret}");
        }
    }

    private static SecretView NewSecret(string name, RaftCluster? owner) =>
        new() { Name = name, Ownership = Ownership.Of(new V1Secret { Metadata = TestResources.Metadata(name, owner) }) };

    private CertificateView NewCertificate(string digest, string? issuer, TimeSpan lifetime) =>
        new(digest, issuer, _builder.Now, _builder.Now + lifetime, []);
}
