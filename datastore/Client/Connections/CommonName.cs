// SPDX-License-Identifier: Apache-2.0

using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace Raft.Client.Connections;

/// <summary>Reads the common name of a certificate.</summary>
public static class CommonName
{
    private const string Oid = "2.5.4.3";

    /// <summary>Returns the common name, or an empty string. If there are several, the last one is used, as in etcd.</summary>
    public static string Of(X509Certificate2 certificate) => certificate.SubjectName.EnumerateRelativeDistinguishedNames(reversed: false)
        .SelectMany(Split).LastOrDefault(static part => part.GetSingleElementType().Value == Oid)?.GetSingleElementValue() ?? "";

    /// <summary>.NET cannot read a part such as <c>CN=peer+UID=1001</c>, so this encodes each of its elements as a part.</summary>
    private static IEnumerable<X500RelativeDistinguishedName> Split(X500RelativeDistinguishedName part)
    {
        if (!part.HasMultipleElements)
            return [part];

        var name = new AsnWriter(AsnEncodingRules.BER);
        using (name.PushSequence())
        {
            for (var elements = new AsnReader(part.RawData, AsnEncodingRules.BER).ReadSetOf(); elements.HasData;)
            {
                using (name.PushSetOf())
                    name.WriteEncodedValue(elements.ReadEncodedValue().Span);
            }
        }

        return new X500DistinguishedName(name.Encode()).EnumerateRelativeDistinguishedNames(reversed: false);
    }
}
