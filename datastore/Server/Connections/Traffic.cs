// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Connections;

/// <summary>Two counts of bytes that grow while a connection carries data. Only their changes have a meaning.</summary>
internal readonly record struct Traffic(long Received, long Sent)
{
    /// <summary>The frames that close a connection are smaller, and the kernel of a silent client acknowledges them too.</summary>
    private const int SentBytesMin = 1024;

    public bool HasAdvancedSince(Traffic earlier) => Received > earlier.Received || Sent - earlier.Sent >= SentBytesMin;
}
