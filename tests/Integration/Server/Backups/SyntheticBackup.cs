// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Backup;
using Raft.KeyValue.Ports;
using Raft.Node;
using Raft.Protocol.V1;
using Raft.Storage.Ordered;

namespace Raft.Server.Tests.Backups;

/// <summary>Creates snapshots and log entries without a server.</summary>
internal static class SyntheticBackup
{
    /// <summary>Returns the snapshot of a new cluster: revision 1 at log index 1.</summary>
    /// <param name="stateRecord">Replaces the state record, whose first byte is the format version.</param>
    public static async Task<byte[]> CreateSnapshotAsync(string parent, byte[]? stateRecord = null)
    {
        var folder = Directory.CreateDirectory(Path.Combine(parent, Path.GetRandomFileName()));
        using var store = RocksStore.Open(folder.CreateSubdirectory("store").FullName, folder.FullName, new());
        await InitialState.WriteAsync(store, [new() { ID = 1 }]);
        if (stateRecord is not null)
        {
            var batch = new OrderedBatch();
            batch.Put("mstate"u8.ToArray(), stateRecord);
            store.Write(batch);
        }

        using var files = store.TakeSnapshot();
        using var content = new MemoryStream();
        await SnapshotWriter.WriteAsync(files, (chunk, _) => content.WriteAsync(chunk).AsTask());
        return content.ToArray();
    }

    public static IEnumerable<RaftEntry> CreateLog(params IEnumerable<Command> commands) =>
        commands.Select((command, number) => new RaftEntry { Term = 2, Index = (ulong)number + 2, Data = command.ToByteString() });
}
