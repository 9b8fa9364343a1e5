// SPDX-License-Identifier: Apache-2.0

using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.Client.Connections;

namespace Raft.Server.Tls;

/// <summary>Identifies a certificate. Serial numbers are only unique within one CA.</summary>
/// <param name="SerialNumber">In hexadecimal, without the leading zeros that the DER encoding may add.</param>
internal readonly record struct CertificateId(string Issuer, string SerialNumber)
{
    public static CertificateId Of(X509Certificate2 certificate) => Of(certificate.IssuerName.Name, certificate.SerialNumberBytes.Span);

    public static CertificateId Of(string issuer, ReadOnlySpan<byte> serialNumber) =>
        new(issuer, Convert.ToHexString(serialNumber.TrimStart((byte)0)));
}

/// <summary>
/// The revoked certificates listed in a CRL file (RFC 5280, section 5). The file contains either one list in DER format or any number of
/// lists in PEM format. As in etcd, the file is trusted: signatures and dates are not checked.
/// </summary>
internal sealed class RevocationLists
{
    private const string PemLabel = "X509 CRL";

    private readonly HashSet<CertificateId> _revoked = [];
    private bool _isRead;

    public static RevocationLists Empty { get; } = new();

    /// <summary>The time by which the next list should be published, or null if no list specifies a time.</summary>
    public DateTimeOffset? NextUpdate { get; private set; }

    /// <exception cref="CryptographicException">The file contains no revocation list.</exception>
    public static RevocationLists Parse(byte[] file)
    {
        var lists = new RevocationLists();
        try
        {
            var text = PemText.Decode(file).AsSpan();
            var isPem = false;
            while (PemEncoding.TryFind(text, out var fields))
            {
                isPem = true;
                if (text[fields.Label] is PemLabel)
                {
                    lists.Add(Convert.FromBase64String(text[fields.Base64Data].ToString()));
                }

                text = text[fields.Location.End..];
            }

            if (!isPem)
            {
                lists.Add(file);
            }
        }
        catch (AsnContentException error)
        {
            throw new CryptographicException(
                "the file contains no certificate revocation list in PEM or DER format; PEM in UTF-16 needs a byte order mark", error);
        }

        return lists._isRead ? lists : throw new CryptographicException($"the file contains no PEM block with the label {PemLabel}");
    }

    public bool Contains(CertificateId certificate) => _revoked.Contains(certificate);

    private void Add(ReadOnlyMemory<byte> encoded)
    {
        var list = new AsnReader(encoded, AsnEncodingRules.DER).ReadSequence().ReadSequence();
        if (list.PeekTag() == Asn1Tag.Integer)
        {
            list.ReadInteger(); // the version
        }

        list.ReadSequence(); // the signature algorithm
        var issuer = new X500DistinguishedName(list.ReadEncodedValue().Span).Name;
        ReadTime(list);
        if (list.HasData && (list.PeekTag() == Asn1Tag.UtcTime || list.PeekTag() == Asn1Tag.GeneralizedTime))
        {
            var next = ReadTime(list);
            NextUpdate = NextUpdate < next ? NextUpdate : next;
        }

        if (list.HasData && list.PeekTag() == Asn1Tag.Sequence)
        {
            var entries = list.ReadSequence();
            while (entries.HasData)
            {
                _revoked.Add(CertificateId.Of(issuer, entries.ReadSequence().ReadIntegerBytes().Span));
            }
        }

        _isRead = true;
    }

    private static DateTimeOffset ReadTime(AsnReader reader) =>
        reader.PeekTag() == Asn1Tag.UtcTime ? reader.ReadUtcTime() : reader.ReadGeneralizedTime();
}
