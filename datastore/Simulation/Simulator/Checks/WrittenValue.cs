// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Protocol.V1;

namespace Raft.Simulation.Checks;

/// <summary>Extracts the written value from a command.</summary>
internal static class WrittenValue
{
    /// <summary>
    /// Returns the value that an entry writes, or null if the request belongs to a session. Such a request may legitimately appear in the
    /// log several times; the history check verifies that it takes effect only once.
    /// </summary>
    public static string? Of(LogEntry entry)
    {
        if (entry.Kind != EntryKind.Command || entry.Data.IsEmpty)
            return null;
        var command = Command.Parser.ParseFrom(entry.Data.Span);
        return command.OperationCase switch
        {
            _ when command.Session is not null => null,
            Command.OperationOneofCase.Put => command.Put.Value.ToStringUtf8(),
            Command.OperationOneofCase.Txn => command.Txn.Success[0].RequestPut.Value.ToStringUtf8(),
            _ => null,
        };
    }
}
