// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.Client.Connections;

namespace Raft.Server.Settings;

/// <summary>
/// An allowlist of certificate names, checked in addition to the CA signature (etcd: <c>--peer-cert-allowed-cn</c> and similar flags). The
/// certificate must match at least one name. If no names are configured, every trusted certificate is accepted.
/// </summary>
/// <param name="CommonNames">Permitted subject common names. They are case-sensitive.</param>
/// <param name="HostNames">Permitted host names and IP addresses. The subject alternative names must cover one of them.</param>
internal sealed record AllowedNames(IReadOnlyList<string> CommonNames, IReadOnlyList<string> HostNames)
{
    public static AllowedNames Any { get; } = new([], []);

    public bool IsLimited => CommonNames.Count > 0 || HostNames.Count > 0;

    public bool Permits(X509Certificate2 certificate)
    {
        if (!IsLimited)
        {
            return true;
        }

        try
        {
            return CommonNames.Any(name => name == CommonName.Of(certificate))
                || HostNames.Any(name => certificate.MatchesHostname(name, allowWildcards: true, allowCommonName: false));
        }
        catch (CryptographicException)
        {
            return false; // the names in the certificate are malformed
        }
    }
}
