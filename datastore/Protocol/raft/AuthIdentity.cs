// SPDX-License-Identifier: Apache-2.0

namespace Raft.Protocol.V1;

public partial class AuthIdentity
{
    /// <summary>
    /// Whether the caller has no access while authentication is off, instead of full access. It is not encoded, so only the checks of the
    /// member that received the request may use it, and applying a command must not.
    /// </summary>
    public bool NeedsAuthentication { get; init; }
}
