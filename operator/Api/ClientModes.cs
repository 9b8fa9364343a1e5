// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Api;

/// <summary>The values of <see cref="TlsSpec.ClientMode"/>.</summary>
public static class ClientModes
{
    public const string Mutual = "Mutual";
    public const string ServerOnly = "ServerOnly";
    public const string Plaintext = "Plaintext";

    public const string NeedsTls = "spec.tls.clientMode requires spec.tls.enabled; for clients without TLS, set only clientMode: Plaintext";

    public const string NeedsAuthChoice = "this spec.tls.clientMode admits clients without a certificate; set spec.auth.enabled to true "
        + "to require passwords, or to false to give full access to every client that can reach the port";

    /// <summary>Whether a mode admits clients without a certificate.</summary>
    public static bool IsRelaxed(string? mode) => mode is ServerOnly or Plaintext;
}
