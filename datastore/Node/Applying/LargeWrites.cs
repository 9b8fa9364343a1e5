// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.KeyValue.Leases;
using Raft.KeyValue.Requests;
using Raft.Node.Inputs;
using Raft.Serving;

namespace Raft.Node.Applying;

/// <summary>
/// Applies expensive commands with regard to a restart, after which the member may have less memory. It flushes the store after a large
/// write, so that a restart rarely repeats one. If it has to repeat one that exceeds its memory, it says how much it needs.
/// </summary>
/// <param name="recovered">The last index that the log had at the start.</param>
internal sealed class LargeWrites(
    NodeOptions options, NodePorts ports, Inbox inbox, ConcurrentStore store, Applier applier, StoreHalt halt, LogIndex recovered)
{
    /// <summary>A write whose changes and response are smaller than this fits into the least memory that a member should have.</summary>
    private const long LargeBytes = 4 << 20;

    /// <inheritdoc cref="Applier.Run"/>
    /// <exception cref="InsufficientMemoryException">The write was accepted by a member with more memory.</exception>
    public (CommandResult Result, IReadOnlyList<LeaseChange> LeaseChanges) Run(ExpensiveCommand expensive)
    {
        // The limits leave a margin, so the write may still succeed. Warn first, because the kernel kills without a message.
        var shortage = expensive.Entry.Id.Index <= recovered ? DescribeShortage(expensive) : null;
        if (shortage is not null)
            ports.Warn(shortage);
        try
        {
            var (result, leaseChanges, bytes) = applier.Run(expensive);
            if (bytes + (result.Response?.CalculateSize() ?? 0) >= LargeBytes)
                Flush();
            return (result, leaseChanges);
        }
        catch (OutOfMemoryException error) when (shortage is not null)
        {
            throw new InsufficientMemoryException(shortage, error);
        }
    }

    private void Flush() => inbox.PostWhenCompleted(ports.State.FlushAsync(), error =>
    {
        if (error is not null)
            halt.Handle(error);
    });

    private string? DescribeShortage(ExpensiveCommand expensive)
    {
        if (options.WriteBytesMax == long.MaxValue)
            return null;
        using var view = store.OpenView();
        var bytes = view.Measure(expensive.Command, new WriteLimits(long.MaxValue, Keys: int.MaxValue)).MemoryBytes;
        return bytes <= options.WriteBytesMax
            ? null
            : $"This member needs {(options.GetMemoryForWrite(bytes) >> 20) + 1} MiB of memory to apply the large write in log entry "
                + $"{expensive.Entry.Id.Index.Value}. Its data is intact. If it stops, raise its memory limit to at least that, and "
                + "--memory-limit if it is set. After a clean stop, you can lower them again.";
    }
}
