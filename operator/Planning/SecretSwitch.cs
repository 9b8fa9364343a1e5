// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

/// <summary>Decides when the Secrets in <c>spec.tls</c> replace those in use, which the status records.</summary>
/// <remarks>
/// The operator changes its credentials at once, and the members one at a time, so the old and the new Secrets must trust each other.
/// Until then, everything continues with the old ones.
/// </remarks>
internal sealed class SecretSwitch
{
    private const string Remedy = "revert spec.tls, issue the certificates from the CAs in use, or park the cluster to switch";

    private readonly ClusterFacts _facts;
    private readonly CertificateNames _used;
    private readonly CertificateNames _requested;
    private readonly bool _replacesExpired;

    public SecretSwitch(ClusterFacts facts)
    {
        var cluster = facts.Desired.Cluster;
        (_facts, _used, _requested) = (facts, CertificateNames.Of(cluster), CertificateNames.InSpec(cluster));
        IsPending = cluster.Spec.Tls.Enabled && _used != _requested;
        if (!IsPending || facts.Desired.Problems.Count > 0)
            return;

        var hasMembers = facts.Bootstrapped && !facts.Observation.Pods.IsEmpty;
        MissingSecret = hasMembers ? _requested.Leaves.FirstOrDefault(name => Find(name) is null) : null;
        if (hasMembers && MissingSecret is null)
        {
            // Members with an expired certificate accept no new connection, so their trust is worth nothing.
            _replacesExpired = IsExpired(_used.Server) || IsExpired(_used.Peer);
            Refusal = FindDefect() ?? (_replacesExpired ? null : FindConflict());
        }

        IsAccepted = MissingSecret is null && Refusal is null;
    }

    /// <summary>Whether the spec names other Secrets than those in use.</summary>
    public bool IsPending { get; }

    public Operations Operations => IsPending ? Operations.NewSecrets : Operations.None;

    /// <summary>Whether <see cref="Record"/> replaces the Secrets. The next reconciliation then uses the new ones.</summary>
    public bool IsAccepted { get; }

    public string? MissingSecret { get; }

    /// <summary>Why the Secrets in the spec cannot be used, with the remedy.</summary>
    public string? Refusal { get; }

    /// <summary>Why the user's Secrets in use have stopped working together, which a change of their contents can cause.</summary>
    public string? Mismatch => !_facts.MembersKnown && !_facts.Observation.Pods.IsEmpty && !_used.IssuedByOperator
        && FindDistrust(_used, _used) is { } distrust
            ? $"{distrust}; reissue the certificates from one CA"
            : null;

    /// <inheritdoc cref="RaftClusterStatus.Secrets"/>
    public SecretsStatus? Record
    {
        get
        {
            if (_facts.Desired.Problems.Count > 0 || !_facts.Desired.Cluster.Spec.Tls.Enabled)
                return _facts.Status.Secrets;
            var names = IsAccepted ? _requested : _used;
            return new()
            {
                Server = names.Server,
                Peer = names.Peer,
                Operator = names.Client,
                IssuedByOperator = names.IssuedByOperator,
                ReplacesExpired = (IsAccepted && _replacesExpired) || ExpiredMembers.Any() ? true : null,
            };
        }
    }

    /// <summary>The members that still run with expired Secrets, which have been replaced.</summary>
    public IEnumerable<MemberSlot> ExpiredMembers => _facts.Slots.Where(slot =>
        _facts.Status.Secrets?.ReplacesExpired == true && slot.Pod?.Secrets is { } mounted && mounted != (_used.Server, _used.Peer));

    /// <summary>Whether the certificate of a client would be accepted on the peer port, where it has full access.</summary>
    public bool ExposesPeerPort => !_used.IssuedByOperator && (Find(_used.Peer), Find(_used.Client)) is ({ } peer, { } client)
        && (peer.Trusts(client) || peer.Trusted.Intersect(Find(_used.Server)?.Trusted ?? []).Any())
        && IsAllowedAsPeer(client);

    private SecretView? Find(string name) =>
        _facts.Observation.Secrets.FirstOrDefault(secret => secret.Name == name && secret.Certificate is not null);

    private bool IsAllowedAsPeer(SecretView secret) =>
        ServerFlags.AllowsPeer(_facts.Desired.Cluster.Spec, secret.CommonName, secret.Certificate!.SubjectNames);

    private bool IsExpired(string name) => Find(name)?.ExpiresAt <= _facts.Now;

    private string? FindDefect() =>
        _requested.Leaves.FirstOrDefault(IsExpired) is { } name ? $"the certificate in secret {name}, or its CA, has expired; renew it"
        : FindDistrust(_requested, _requested) is { } distrust ? $"{distrust}; correct the Secrets, or revert spec.tls"
        : null;

    private string? FindConflict() =>
        FindDistrust(_used, _requested) is { } distrust ? $"{distrust}, so the running members would be locked out; {Remedy}"
        : Find(_used.Peer) is { } peer && !IsAllowedAsPeer(peer)
            ? $"the names that the spec allows for peers exclude the running members ({peer.CommonName}); add that one, {Remedy}"
        : null;

    /// <summary>Checks members with one set of Secrets against the operator and the peers with another.</summary>
    private string? FindDistrust(CertificateNames members, CertificateNames others)
    {
        (string Truster, string Holder)[] needed =
            [(members.Server, others.Client), (others.Client, members.Server), (members.Peer, others.Peer), (others.Peer, members.Peer)];
        return needed.Where(pair => (Find(pair.Truster), Find(pair.Holder)) is ({ } truster, { } holder) && !truster.Trusts(holder))
            .Select(pair => $"ca.crt in secret {pair.Truster} lacks the CA of the certificate in secret {pair.Holder}")
            .FirstOrDefault();
    }
}
