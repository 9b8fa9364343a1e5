// SPDX-License-Identifier: Apache-2.0

using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.Client.Connections;

namespace Raft.Server.Tls;

/// <summary>
/// The revoked certificates listed in a CRL file (RFC 5280, section 5). The file contains either one list in DER format or any number of
/// lists in PEM format. As in etcd, the file is trusted: signatures and dates are not checked.
/// </summary>
internal sealed class RevocationLists
{
    private const string PemLabel = "X509 CRL";

    /// <summary>The revoked certificates. Each entry includes the issuer, because serial numbers are only unique within one CA.</summary>
    private readonly HashSet<(string Issuer, string SerialNumber)> _revoked = [];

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
            throw new CryptographicException("the file contains no certificate revocation list in PEM or DER format", error);
        }

        return lists._isRead ? lists : throw new CryptographicException($"the file contains no PEM block with the label {PemLabel}");
    }

    public bool Contains(X509Certificate2 certificate) =>
        _revoked.Contains((certificate.IssuerName.Name, Text(certificate.SerialNumberBytes.Span)));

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
                _revoked.Add((issuer, Text(entries.ReadSequence().ReadIntegerBytes().Span)));
            }
        }

        _isRead = true;
    }

    private static DateTimeOffset ReadTime(AsnReader reader) =>
        reader.PeekTag() == Asn1Tag.UtcTime ? reader.ReadUtcTime() : reader.ReadGeneralizedTime();

    /// <summary>Formats a serial number without leading zeros, which the DER encoding may add.</summary>
    private static string Text(ReadOnlySpan<byte> serialNumber) => Convert.ToHexString(serialNumber.TrimStart((byte)0));
}
