// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>Encryption and authentication with TLS certificates.</summary>
[ValidationRule(
    "self.enabled == oldSelf.enabled",
    message: "TLS cannot be enabled or disabled in an existing cluster, because members with and without TLS cannot communicate")]
[ValidationRule(
    "has(self.serverSecretName) == has(self.peerSecretName) && has(self.serverSecretName) == has(self.operatorSecretName)",
    message: "set serverSecretName, peerSecretName and operatorSecretName together, or none of them")]
[ValidationRule("self.enabled || !has(self.clientMode)", message: ClientModes.NeedsTls)]
public sealed class TlsSpec
{
    [Description("Whether members use TLS, with each other and, subject to clientMode, with clients. It cannot be changed later.")]
    [DefaultValue(true)]
    public bool Enabled { get; set; } = true;

    [Description(
        "Minimum security of clients: Mutual (TLS with a client certificate), ServerOnly (TLS) or Plaintext. The last two "
        + "require spec.auth.enabled to be set. Clients with a certificate work in every mode. Default: Mutual.")]
    [EnumValues(ClientModes.Mutual, ClientModes.ServerOnly, ClientModes.Plaintext)]
    public string? ClientMode { get; set; }

    [Description(
        "Secret (tls.crt, tls.key, ca.crt) with the server certificate that members present to clients. If unset, the operator issues "
        + "and renews the certificate.")]
    [Length(maxLength: 253)]
    public string? ServerSecretName { get; set; }

    [Description(
        "Secret (tls.crt, tls.key, ca.crt) for connections between members. If unset, the operator issues and renews the certificate. "
        + "Members accept any certificate signed by the CA in ca.crt as a peer, so this CA should sign no other certificates.")]
    [Length(maxLength: 253)]
    public string? PeerSecretName { get; set; }

    [Description(
        "Secret (tls.crt, tls.key, ca.crt) that the operator uses to connect to the client port. If unset, the operator issues and "
        + "renews the certificate.")]
    [Length(maxLength: 253)]
    public string? OperatorSecretName { get; set; }

    [Description("Lifetime of certificates, in days. The operator renews them after two thirds of their lifetime.")]
    [RangeMinimum(1)]
    [RangeMaximum(3650)]
    [DefaultValue(90)]
    public int CertificateDays { get; set; } = 90;

    [Description("Lifetime of certificate authorities, in days. The operator replaces them after two thirds of their lifetime.")]
    [RangeMinimum(3)]
    [RangeMaximum(36500)]
    [DefaultValue(3650)]
    public int AuthorityDays { get; set; } = 3650;

    [Description("Additional DNS names and IP addresses for the server certificate.")]
    public IList<string>? ExtraSubjectNames { get; set; }
}
