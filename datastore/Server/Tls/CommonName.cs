// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography.X509Certificates;

namespace Raft.Server.Tls;

/// <summary>Reads the common name of a certificate.</summary>
internal static class CommonName
{
    private const string Oid = "2.5.4.3";

    /// <summary>Returns the common name, or an empty string. If there are several, the last one is used, as in etcd.</summary>
    public static string Of(X509Certificate2 certificate) => certificate.SubjectName.EnumerateRelativeDistinguishedNames(reversed: false)
        .LastOrDefault(static part => !part.HasMultipleElements && part.GetSingleElementType().Value == Oid)
        ?.GetSingleElementValue() ?? "";
}
