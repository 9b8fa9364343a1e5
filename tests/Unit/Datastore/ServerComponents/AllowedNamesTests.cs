// SPDX-License-Identifier: Apache-2.0

using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.Server.Settings;

namespace Raft.ServerComponents.Tests;

/// <summary>Verifies that certificates are restricted to permitted names as in etcd.</summary>
public sealed class AllowedNamesTests : IDisposable
{
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public void Dispose() => _key.Dispose();

    [Theory]
    [InlineData("member", true)]
    [InlineData("Member", false)]
    [InlineData("member ", false)]
    [InlineData("member.example", false)]
    [InlineData("", false)]
    public void Compares_common_names_exactly(string name, bool isAllowed) =>
        Assert.Equal(isAllowed, new AllowedNames(["spare", "member"], []).Permits(Certificate([name], [])));

    [Fact]
    public void Uses_the_last_common_name_if_a_certificate_has_several()
    {
        var allowed = new AllowedNames(["member"], []);
        Assert.True(allowed.Permits(Certificate(["alice", "member"], [])));
        Assert.False(allowed.Permits(Certificate(["member", "alice"], [])));
    }

    [Fact]
    public void Rejects_a_certificate_without_a_common_name() =>
        Assert.False(new AllowedNames(["member"], []).Permits(Certificate([], ["member"])));

    [Theory]
    [InlineData("a.members.test", "a.members.test", true)]
    [InlineData("A.Members.test", "a.members.test", true)]
    [InlineData("a.members.test", "*.members.test", true)]
    [InlineData("a.b.members.test", "*.members.test", false)]
    [InlineData("members.test", "*.members.test", false)]
    [InlineData("a.members.test", "b.members.test", false)]
    [InlineData("10.0.0.1", "10.0.0.1", true)]
    [InlineData("10.0.0.1", "10.0.0.2", false)]
    [InlineData("::1", "::1", true)]
    public void Matches_host_names_against_subject_alternative_names(string allowed, string covered, bool isAllowed) =>
        Assert.Equal(isAllowed, new AllowedNames([], ["spare.test", allowed]).Permits(Certificate(["alice"], [covered])));

    [Fact]
    public void Ignores_the_common_name_when_it_compares_host_names() =>
        Assert.False(new AllowedNames([], ["a.members.test"]).Permits(Certificate(["a.members.test"], [])));

    [Fact]
    public void Rejects_a_certificate_with_a_malformed_SAN_extension()
    {
        var request = new CertificateRequest(new X500DistinguishedName("CN=alice"), _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509Extension("2.5.29.17", [1, 2, 3], critical: false));
        Assert.False(new AllowedNames([], ["a.members.test"]).Permits(SelfSigned(request)));
    }

    [Fact]
    public void Accepts_all_certificates_if_names_are_not_restricted() => Assert.True(AllowedNames.Any.Permits(Certificate([], [])));

    private X509Certificate2 Certificate(string[] commonNames, string[] alternativeNames)
    {
        var request = new CertificateRequest(Subject(commonNames), _key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (var name in alternativeNames)
        {
            if (IPAddress.TryParse(name, out var address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(name);
            }
        }

        if (alternativeNames.Length > 0)
        {
            request.CertificateExtensions.Add(names.Build());
        }

        return SelfSigned(request);
    }

    private static X509Certificate2 SelfSigned(CertificateRequest request) =>
        request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));

    /// <summary>Creates a subject with the names in the given order. The textual form would reverse them.</summary>
    private static X500DistinguishedName Subject(string[] commonNames)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            foreach (var name in commonNames)
            {
                using (writer.PushSetOf())
                using (writer.PushSequence())
                {
                    writer.WriteObjectIdentifier("2.5.4.3");
                    writer.WriteCharacterString(UniversalTagNumber.UTF8String, name);
                }
            }
        }

        return new(writer.Encode());
    }
}
