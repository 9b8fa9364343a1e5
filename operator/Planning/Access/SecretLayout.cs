// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Access;

/// <summary>Decides which certificates the Secret of a user contains.</summary>
/// <param name="HasAuthority">Whether the client uses TLS.</param>
internal sealed record SecretLayout(bool HasCertificate, bool HasAuthority)
{
    public static string NameOf(RaftUser user) => user.Spec.SecretName ?? $"{user.Name()}-credentials";

    /// <param name="existingKeys">An existing Secret keeps its certificates when the mode is relaxed, because pods may mount them.</param>
    public static SecretLayout Of(RaftCluster cluster, RaftUser user, IEnumerable<string> existingKeys)
    {
        var mode = cluster.Spec.Tls.ClientMode;
        var used = existingKeys.Concat(user.Spec.Secret?.Keys?.Values ?? []).ToHashSet();
        var hasCertificate = !DeclaredAccess.UsesPassword(user) || !ClientModes.IsRelaxed(mode) || used.Overlaps(["tls.crt", "tls.key"]);
        return new(hasCertificate, hasCertificate || mode != ClientModes.Plaintext || used.Contains("ca.crt"));
    }
}
