// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Settings;

/// <summary>Each level includes the ones before it.</summary>
internal enum AuditLevel
{
    Off,

    /// <summary>Administration and denials.</summary>
    Administration,
    Writes,
    All,
}

/// <param name="Output"><c>stdout</c>, <c>stderr</c> or the path of a file.</param>
internal sealed record AuditSettings(AuditLevel Level = AuditLevel.Off, string Output = "stdout");
