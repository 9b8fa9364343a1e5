// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;

namespace Raft.Agent.Layout;

/// <summary>The format version of manifests, markers, heads and segments, and the errors that their readers report.</summary>
internal static class ObjectFormat
{
    public const int Version = 1;

    /// <summary>The oldest release that can read <see cref="Version"/>.</summary>
    public const string OldestReader = "0.1.0";

    /// <summary>
    /// The zstd compression level. It is low because the agent can share its node with a member that serves clients.
    /// </summary>
    public const int CompressionLevel = 1;

    /// <remarks>Call this after the checksum has been verified. Otherwise, damage could be mistaken for a newer version.</remarks>
    public static void CheckVersion(string name, int version, string oldestReader)
    {
        if (version > Version)
        {
            throw new AgentException(
                AgentFailureReason.VersionTooNew, $"{name} has format {version}. Upgrade to version {oldestReader} or later to read it.");
        }
    }

    public static AgentException Damaged(string name, string problem, Exception? cause = null) =>
        new(AgentFailureReason.BackupDamaged, $"{name} is damaged: {problem.TrimEnd('.')}.", cause);
}
