// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography.X509Certificates;

namespace Raft.Client.Connections;

/// <summary>The certificates in a PEM text. A damaged block admits no client, so it does not invalidate the others.</summary>
/// <param name="Damage">Names the lines of the damaged blocks, or is null.</param>
public sealed record PemCertificates(X509Certificate2Collection All, string? Damage)
{
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static PemCertificates Read(string file) => Parse(PemText.Read(file));

    public static PemCertificates Parse(string pem)
    {
        X509Certificate2Collection certificates = [];
        var lines = PemText.ReadBlocks(pem, "CERTIFICATE", content => certificates.Add(X509CertificateLoader.LoadCertificate(content)));
        return new(certificates, lines.Count == 0 ? null : $"a damaged block at line {string.Join(", ", lines)}");
    }

    /// <summary>Adds the damage, if any, to a message about the file.</summary>
    public string Annotate(string text) => Damage is null ? text : $"{text} (it has {Damage})";
}
