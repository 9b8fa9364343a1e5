// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Raft.Client.Connections;

/// <summary>The certificates of a CA file. As in Go, each of them ends a chain, whereas .NET trusts only self-signed ones.</summary>
/// <remarks>The platform builds the chains, and checks signatures and constraints. This class selects the faults that count.</remarks>
/// <param name="source">Names the CA file in messages.</param>
public sealed class TrustedAuthorities(X509Certificate2Collection authorities, string source)
{
    /// <summary>Extended key usages (RFC 5280, section 4.2.1.12). A certificate without this extension is valid for every use.</summary>
    public const string ForServers = "1.3.6.1.5.5.7.3.1", ForClients = "1.3.6.1.5.5.7.3.2";

    private const string ForAnyUse = "2.5.29.37.0";

    /// <summary>Whether a server's certificate has the dialed name. The platform refuses wildcards such as <c>*.service</c>.</summary>
    public static bool HasName(X509Certificate2? certificate, string host, SslPolicyErrors errors)
    {
        try
        {
            return !errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
                || certificate?.MatchesHostname(host, allowWildcards: true, allowCommonName: false) == true;
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            return false;
        }
    }

    /// <summary>
    /// Trusts the system's CAs. Every handshake needs a policy from this class. Without one, the platform downloads the issuer that the
    /// other side's certificate names, before any check of ours.
    /// </summary>
    public static X509ChainPolicy CreateSystemPolicy() =>
        new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck };

    /// <summary>Trusts nothing, so that the chain which the platform builds in each handshake costs little.</summary>
    public static X509ChainPolicy CreateEmptyPolicy() => CreatePolicy([]);

    /// <summary>Makes a client accept only servers with a certificate from these CAs. A failed handshake then names the reason.</summary>
    public SslClientAuthenticationOptions ApplyTo(SslClientAuthenticationOptions options)
    {
        // A resumed session has no intermediate certificates, and keeps a native context for the lifetime of the process.
        options.AllowTlsResume = false;
        options.CertificateChainPolicy = CreatePolicy();
        options.RemoteCertificateValidationCallback = (stream, certificate, chain, errors) =>
        {
            var (leaf, host) = (certificate as X509Certificate2, ((SslStream)stream).TargetHostName);
            var refusal = errors == SslPolicyErrors.None && authorities.Count > 0 ? null
                : Check(leaf, chain, ForServers) ?? (HasName(leaf, host, errors) ? null : $"it is not valid for the name {host}");
            return refusal is null ? true : throw new AuthenticationException($"The server's certificate is invalid: {refusal}.");
        };
        return options;
    }

    public X509ChainPolicy CreatePolicy() => CreatePolicy(authorities);

    /// <summary>Returns why a certificate is refused, or null.</summary>
    /// <param name="presented">The chain from the handshake.</param>
    /// <param name="findRevocation">Returns a refusal for a certificate in the chain, or null.</param>
    public string? Check(
        X509Certificate2? certificate, X509Chain? presented, string use, Func<X509Certificate2, string?>? findRevocation = null)
    {
        if (certificate is null)
            return "none was presented";

        X509Certificate2[] sent = presented is null ? [] : [.. presented.ChainPolicy.ExtraStore, .. PathOf(presented)];
        if (CheckWith(authorities, sent) is not { } refusal)
            return null;

        // The platform prefers a trusted copy of a CA, even if it has expired and the renewed one was sent.
        var (current, currentSent) = (authorities.Where(IsCurrent).ToList(), Array.FindAll(sent, IsCurrent));
        if (current.Count < authorities.Count && CheckWith(current, currentSent) is null)
            return null;

        // Without key identifiers, the platform tries only one of the CAs with the issuer's name. A rotation has two.
        var namesakes = current.GroupBy(authority => authority.Subject).Where(same => same.Count() > 1).SelectMany(same => same);
        return namesakes.Any(one => CheckWith([one, .. Unlike(one, current)], Unlike(one, currentSent)) is null) ? null : refusal;

        string? CheckWith(IEnumerable<X509Certificate2> trusted, X509Certificate2[] intermediates)
        {
            using var chain = new X509Chain { ChainPolicy = CreatePolicy(trusted) };
            chain.ChainPolicy.ExtraStore.AddRange(intermediates);
            _ = chain.Build(certificate);
            return FindFault(chain, certificate, use)
                ?? PathOf(chain).Select(each => findRevocation?.Invoke(each)).OfType<string>().FirstOrDefault();
        }

        static X509Certificate2[] Unlike(X509Certificate2 one, IEnumerable<X509Certificate2> all) =>
            [.. all.Where(other => other.Subject != one.Subject)];
    }

    private static bool IsCurrent(X509Certificate2 certificate) =>
        certificate.NotBefore <= DateTime.Now && DateTime.Now <= certificate.NotAfter;

    private static List<X509Certificate2> PathOf(X509Chain chain) => [.. chain.ChainElements.Select(element => element.Certificate)];

    private static X509ChainPolicy CreatePolicy(IEnumerable<X509Certificate2> trusted)
    {
        var policy = CreateSystemPolicy();
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(trusted.ToArray());
        return policy;
    }

    /// <summary>The platform's own check does not know the usage "any".</summary>
    private static bool Permits(X509Certificate2 certificate, string use) => certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>()
        .All(extension => extension.EnhancedKeyUsages.Cast<Oid>().Any(usage => usage.Value == use || usage.Value == ForAnyUse));

    private string? FindFault(X509Chain chain, X509Certificate2 certificate, string use)
    {
        var path = PathOf(chain);
        var length = 1 + path.FindIndex(each => authorities.Any(one => one.RawDataMemory.Span.SequenceEqual(each.RawDataMemory.Span)));
        if (length == 0)
        {
            var issuer = path.LastOrDefault(certificate).Issuer;
            return $"its issuer {issuer} is not in {source}; if that is an intermediate CA, append it to the certificate";
        }

        // Above the trusted certificate, only the dates are ignored. After another fault, the platform may have skipped checks below it.
        var faults = chain.ChainStatus.Where(each => each.Status != X509ChainStatusFlags.NotTimeValid)
            .Concat(chain.ChainElements.Take(length).SelectMany(element => element.ChainElementStatus))
            .Aggregate(X509ChainStatusFlags.NoError, (all, each) => all | each.Status)
            & ~(X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot);

        // The platform does not check the dates of the last certificate in a chain without a root.
        return faults switch
        {
            _ when faults == X509ChainStatusFlags.NotTimeValid || !IsCurrent(path[length - 1]) =>
                "it, or one of its CAs, has expired or is not valid yet",
            X509ChainStatusFlags.HasNotPermittedNameConstraint =>
                "a CA's name constraints forbid one of its names; a common name with a dot counts as a host unless the certificate "
                + "has a permitted DNS name, so add one",
            not X509ChainStatusFlags.NoError => $"its chain is invalid ({faults})",
            _ when !path[..length].TrueForAll(each => Permits(each, use)) =>
                $"its extended key usage lacks {(use == ForClients ? "clientAuth" : "serverAuth")}",
            _ => null,
        };
    }
}
