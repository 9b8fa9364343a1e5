// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text;

namespace Raft.Agent.Layout;

/// <summary>Names a Kubernetes cluster by its CA, which a pod can read without any permission.</summary>
internal static class Sites
{
    private const int NameBytes = 8;

    /// <param name="authorities">Certificates in PEM. Only the first counts, because some distributions append others that change.</param>
    public static string? Name(string? authorities)
    {
        if (!PemEncoding.TryFind(authorities, out var first))
            return null;

        var hash = SHA256.HashData(Encoding.ASCII.GetBytes(authorities![first.Base64Data]));
        return Convert.ToHexStringLower(hash.AsSpan(0, NameBytes));
    }
}
