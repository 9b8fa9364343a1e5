// SPDX-License-Identifier: Apache-2.0

using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.Client.Connections;

namespace Raft.Server.Connections.Tls;

/// <summary>
/// The revoked certificates listed in a CRL file (RFC 5280, section 5). The file contains any number of lists, either all in DER or
/// all in PEM format. As in etcd, the file is trusted: signatures and dates are not checked.
/// </summary>
internal sealed class RevocationLists
{
    private const string PemLabel = "X509 CRL";

    private readonly HashSet<CertificateId> _revoked = [];
    private bool _isRead;

    public static RevocationLists Empty { get; } = new();

    /// <summary>The time by which the next list should be published, or null if no list specifies a time.</summary>
    public DateTimeOffset? NextUpdate { get; private set; }

    /// <exception cref="CryptographicException">The file contains no revocation list, or a part of it cannot be read.</exception>
    public static RevocationLists Parse(byte[] file)
    {
        var lists = new RevocationLists();
        var text = PemText.Decode(file);
        if (!text.Contains("-----", StringComparison.Ordinal))
        {
            lists.AddAll(file);
        }
        else if (PemText.ReadBlocks(text, PemLabel, lists.AddAll) is [var line, ..])
        {
            throw new CryptographicException(
                $"line {line} begins a block that is damaged, or in another format than the rest; copy that list again, and join only "
                + $"files of one encoding whose blocks have the label {PemLabel}");
        }

        return lists._isRead ? lists : throw new CryptographicException($"the file contains no PEM block with the label {PemLabel}");
    }

    public bool Contains(CertificateId certificate) => _revoked.Contains(certificate);

    private void AddAll(byte[] encoded)
    {
        var rest = new ReadOnlyMemory<byte>(encoded);
        try
        {
            while (!rest.IsEmpty)
            {
                var reader = new AsnReader(rest, AsnEncodingRules.DER);
                var length = reader.PeekEncodedValue().Length;
                Add(reader.ReadSequence().ReadSequence());

                // Some tools end a binary file like a line or a string.
                rest = rest[length..].TrimStart("\r\n\0"u8);
            }
        }
        catch (AsnContentException error)
        {
            throw new CryptographicException(
                $"no complete revocation list in PEM or DER format begins at byte {encoded.Length - rest.Length}; copy that list again, "
                + "and join only files of one format. PEM in UTF-16 needs a byte order mark", error);
        }
    }

    private void Add(AsnReader list)
    {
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
