// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Raft.Server.Connections.Tls;

/// <summary>
/// The chains of client certificates that one set of CAs and revocation lists has accepted, each with the period in which it is valid.
/// Building a chain costs about as much as the rest of a handshake. Thread-safe.
/// </summary>
internal sealed class AcceptedChains(TimeProvider time)
{
    /// <summary>This many take about 12 MiB.</summary>
    private const int CountMax = 16_384;

    private readonly ConcurrentDictionary<string, (DateTime From, DateTime Until, ChainLink[] Chain)> _chains = [];

    /// <summary>Returns the reason for refusing a chain, or null.</summary>
    /// <param name="sent">All certificates that the client has sent, starting with its own.</param>
    /// <param name="check">Runs if the chain is not known. It must pass each certificate on which it relies to its argument.</param>
    /// <param name="chain">Receives these certificates.</param>
    public string? Check(
        IReadOnlyList<X509Certificate2> sent, Func<Action<X509Certificate2>, string?> check, List<ChainLink> chain)
    {
        var key = Convert.ToBase64String(SHA256.HashData([.. sent.SelectMany(static certificate => certificate.RawData)]));
        var now = time.GetUtcNow().UtcDateTime;
        if (_chains.TryGetValue(key, out var known) && known.From <= now && now <= known.Until)
        {
            chain.AddRange(known.Chain);
            return null;
        }

        var (from, until) = (DateTime.MinValue, DateTime.MaxValue);
        var refusal = check(certificate =>
        {
            var (first, last) = (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
            (from, until) = (first > from ? first : from, last < until ? last : until);
            var wasSent = sent.Any(one => one.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span));
            chain.Add(ChainLink.Of(certificate) with { WasSent = wasSent });
        });
        if (refusal is null)
        {
            if (_chains.Count >= CountMax)
                _chains.Clear();
            _chains[key] = (from, until, [.. chain]);
        }

        return refusal;
    }
}
