// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.Protocol.V1;

namespace Raft.Node;

/// <summary>Converts log entries to the form in which peers and backup tools receive them.</summary>
public static class EntryMapping
{
    /// <remarks>The result shares the entry's data, which is immutable.</remarks>
    public static RaftEntry ToWire(this LogEntry entry) => new()
    {
        Term = entry.Id.Term.Value,
        Index = entry.Id.Index.Value,
        Kind = (uint)entry.Kind,
        Data = UnsafeByteOperations.UnsafeWrap(entry.Data),
    };
}
