// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Access;

/// <summary>Decides which credentials and keys the Secret of a user contains.</summary>
/// <param name="HasAuthority">Whether the client uses TLS.</param>
/// <param name="Copies">The additional keys, each with the standard key whose value it gets.</param>
internal sealed record SecretLayout(bool HasCertificate, bool HasAuthority, IDictionary<string, string> Copies)
{
    private static readonly string[] StandardKeys =
        ["type", "provider", "host", "port", "endpoints", "username", "password", "ca.crt", "tls.crt", "tls.key"];

    public static string NameOf(RaftUser user) => user.Spec.SecretName ?? $"{user.Name()}-credentials";

    /// <param name="existingKeys">An existing Secret keeps its certificates when the mode is relaxed, because pods may mount them.</param>
    public static SecretLayout Of(RaftCluster cluster, RaftUser user, IEnumerable<string> existingKeys)
    {
        var (mode, copies) = (cluster.Spec.Tls.ClientMode, user.Spec.Secret?.Keys ?? new Dictionary<string, string>());
        var used = existingKeys.Concat(copies.Values).ToHashSet();
        var hasCertificate = !DeclaredAccess.UsesPassword(user) || !ClientModes.IsRelaxed(mode) || used.Overlaps(["tls.crt", "tls.key"]);
        return new(hasCertificate, hasCertificate || mode != ClientModes.Plaintext || used.Contains("ca.crt"), copies);
    }

    /// <summary>Returns the first mistake in <c>spec.secret</c>, or null.</summary>
    /// <param name="keys">The standard keys for which this user has a value.</param>
    public static Finding? Check(RaftUser user, IReadOnlyCollection<string> keys)
    {
        var spec = user.Spec.Secret ?? new();
        var reserved = (spec.Labels?.Keys ?? []).Concat(spec.Annotations?.Keys ?? [])
            .Where(name => name.StartsWith("raft.io/", StringComparison.Ordinal))
            .Select(name => $"'{name}' in spec.secret is reserved for the operator");
        var wrong = (spec.Keys ?? new Dictionary<string, string>()).Select(copy =>
            StandardKeys.Contains(copy.Key) && copy.Key != copy.Value
                ? $"spec.secret.keys cannot replace the standard key {copy.Key}; write each entry as NEW-KEY: STANDARD-KEY"
            : !keys.Contains(copy.Value)
                ? $"spec.secret.keys.{copy.Key} needs one of this user's keys ({string.Join(", ", keys)}), got '{copy.Value}'"
            : null);
        return reserved.Concat(wrong).OfType<string>().FirstOrDefault() is { } mistake ? new(false, "InvalidSecret", mistake) : null;
    }
}
