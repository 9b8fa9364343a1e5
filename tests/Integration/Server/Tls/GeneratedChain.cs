// SPDX-License-Identifier: Apache-2.0

using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Raft.Server.Tests.Tls;

/// <summary>The one unusual property of a chain. Those from <see cref="OtherAuthority"/> on make it invalid.</summary>
internal enum ChainKind
{
    Plain,
    AnyUsage,
    RotatedAuthority,
    ExpiredAboveAnchor,
    MultiValuedSubject,
    PermittedName,
    RenewedAuthority,
    OtherAuthority,
    ForgedLeaf,
    ForgedBelowAnchor,
    ForgedUnderExpiredRoot,
    ExpiredLeaf,
    FutureLeaf,
    ExpiredAnchor,
    RevokedLeaf,
    IssuerIsNoAuthority,
    IssuerCannotSign,
    WrongUsage,
    WrongUsageOfIssuer,
    WrongName,
    ForbiddenName,
}

/// <summary>Certificates from a root to a leaf, for clients and servers. They have no key identifiers.</summary>
internal sealed class GeneratedChain
{
    public const string Name = "peer", Host = "pod.service";

    private readonly List<(X509Certificate2 Certificate, ECDsa Key)> _path = [];
    private readonly int _leaf;
    private readonly int _anchor;
    private readonly bool _sendsRoot;
    private readonly string _issuerUrl;

    /// <param name="authorities">The number of CAs.</param>
    /// <param name="anchor">The position of the trusted one; 0 is the root.</param>
    /// <param name="issuerUrl">Where each certificate says that its issuer can be downloaded.</param>
    public GeneratedChain(ChainKind kind, int authorities, int anchor, bool sendsRoot, string issuerUrl)
    {
        (Kind, _leaf, _anchor, _sendsRoot, _issuerUrl) = (kind, authorities, anchor, sendsRoot, issuerUrl);
        for (var level = 0; level <= _leaf; level++)
            _path.Add(Create(level));

        // The namesake has the name of the real CA, but another key.
        var (real, namesake) = (_path[anchor].Certificate, Create(anchor).Certificate);
        Trusted = kind switch
        {
            ChainKind.OtherAuthority => [namesake],
            ChainKind.RenewedAuthority => [Create(_leaf - 1, expiredCopyOf: _path[_leaf - 1].Key).Certificate, real],
            ChainKind.RotatedAuthority or ChainKind.ForgedLeaf or ChainKind.RevokedLeaf => sendsRoot ? [real, namesake] : [namesake, real],
            _ => [real],
        };
    }

    public ChainKind Kind { get; }

    public bool IsValid => Kind < ChainKind.OtherAuthority;

    public X509Certificate2Collection Trusted { get; }

    /// <summary>Writes the leaf, the CAs that are sent with it, and its key to one file.</summary>
    public void Write(string file) => File.WriteAllLines(file,
    [
        .. _path.Skip(_sendsRoot ? 0 : _anchor + 1).Reverse().Select(one => one.Certificate.ExportCertificatePem()),
        _path[_leaf].Key.ExportPkcs8PrivateKeyPem(),
    ]);

    public byte[] RevokeLeaf()
    {
        var (list, (issuer, key)) = (new CertificateRevocationListBuilder(), _path[_leaf - 1]);
        list.AddEntry(_path[_leaf].Certificate);
        return list.Build(
            issuer.SubjectName, X509SignatureGenerator.CreateForECDsa(key), crlNumber: 1, DateTimeOffset.UtcNow.AddDays(1),
            HashAlgorithmName.SHA256, X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier([1]));
    }

    public override string ToString() => $"{Kind} {_leaf} {_anchor} {_sendsRoot}";

    private static ECDsa NewKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    private static X500DistinguishedName WithUserId()
    {
        var name = new AsnWriter(AsnEncodingRules.DER);
        using (name.PushSequence())
        using (name.PushSetOf())
        {
            foreach (var (oid, value) in ((string, string)[])[("2.5.4.3", Name), ("0.9.2342.19200300.100.1.1", "1001")])
            {
                using var element = name.PushSequence();
                name.WriteObjectIdentifier(oid);
                name.WriteCharacterString(UniversalTagNumber.UTF8String, value);
            }
        }

        return new(name.Encode());
    }

    private static X509Extension PermitOnly(string domain)
    {
        var constraints = new AsnWriter(AsnEncodingRules.DER);
        using (constraints.PushSequence())
        using (constraints.PushSequence(new(TagClass.ContextSpecific, 0)))
        using (constraints.PushSequence())
            constraints.WriteCharacterString(UniversalTagNumber.IA5String, domain, new(TagClass.ContextSpecific, 2));
        return new("2.5.29.30", constraints.Encode(), critical: true);
    }

    private bool Is(ChainKind kind, bool isHere) => Kind == kind && isHere;

    private (X509Certificate2 Certificate, ECDsa Key) Create(int level, ECDsa? expiredCopyOf = null)
    {
        var (key, isLeaf) = (expiredCopyOf ?? NewKey(), level == _leaf);
        var subject = Is(ChainKind.MultiValuedSubject, isLeaf) ? WithUserId()
            : new(!isLeaf ? $"CN={this} {level}" : Kind == ChainKind.WrongName ? "CN=other" : $"CN={Name}");
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        foreach (var extension in CreateExtensions(level))
            request.CertificateExtensions.Add(extension);

        var isExpired = expiredCopyOf is not null || Is(ChainKind.ExpiredLeaf, isLeaf) || Is(ChainKind.ExpiredAnchor, level == _anchor)
            || Is(ChainKind.ExpiredAboveAnchor, level < _anchor) || Is(ChainKind.ForgedUnderExpiredRoot, level < _anchor);
        var start = DateTimeOffset.UtcNow.AddDays(isExpired ? -3 : Is(ChainKind.FutureLeaf, isLeaf) ? 1 : -1);
        var isForged = Is(ChainKind.ForgedLeaf, isLeaf) || Is(ChainKind.ForgedBelowAnchor, level == _anchor + 1)
            || Is(ChainKind.ForgedUnderExpiredRoot, isLeaf);
        var signer = X509SignatureGenerator.CreateForECDsa(isForged ? NewKey() : level == 0 ? key : _path[level - 1].Key);
        var issuer = level == 0 ? subject : _path[level - 1].Certificate.SubjectName;
        return (request.Create(issuer, signer, start, start.AddDays(2), [1, .. RandomNumberGenerator.GetBytes(8)]), key);
    }

    private IEnumerable<X509Extension> CreateExtensions(int level)
    {
        const string CodeSigning = "1.3.6.1.5.5.7.3.3", Any = "2.5.29.37.0";
        var (isLeaf, isIssuer) = (level == _leaf, level == _leaf - 1);
        yield return new X509BasicConstraintsExtension(!isLeaf && !Is(ChainKind.IssuerIsNoAuthority, isIssuer), false, 0, critical: true);
        yield return new X509AuthorityInformationAccessExtension(ocspUris: [_issuerUrl], caIssuersUris: [_issuerUrl]);
        if (Is(ChainKind.IssuerCannotSign, isIssuer))
            yield return new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true);
        if (Kind == ChainKind.AnyUsage || Is(ChainKind.WrongUsage, isLeaf) || Is(ChainKind.WrongUsageOfIssuer, isIssuer))
            yield return new X509EnhancedKeyUsageExtension([new(Kind == ChainKind.AnyUsage ? Any : CodeSigning)], critical: false);
        if (Kind is ChainKind.PermittedName or ChainKind.ForbiddenName && level == _anchor)
            yield return PermitOnly(IsValid ? "service" : "elsewhere");
        if (!isLeaf)
            yield break;
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(Kind == ChainKind.WrongName ? "*.other" : "*.service");
        if (Kind == ChainKind.Plain)
            names.AddIpAddress(System.Net.IPAddress.Loopback);
        yield return names.Build();
    }
}
