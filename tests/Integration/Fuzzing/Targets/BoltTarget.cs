// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using Google.Protobuf;
using Raft.Backup.Bolt;
using Raft.InMemory;
using Raft.KeyValue;
using Raft.Protocol.V1;

namespace Raft.Fuzzing.Tests.Targets;

/// <summary>
/// Fuzzes the import of etcd snapshots. Nearly every insertion into a file would misalign its pages, so the input is a list of edits to a
/// valid file instead: two bytes select a position outside the padding, and the third is its new value.
/// </summary>
internal sealed class BoltTarget : IFuzzTarget
{
    private static readonly byte[] Valid = Export(CreateStore());

    private static readonly int[] Positions =
        [.. Enumerable.Range(8, Valid.Length - 8).Where(static end => Valid.AsSpan(end - 8, 9).ContainsAnyExcept((byte)0))];

    public string Name => "bolt";

    public long AllocationBytesMax => 32 << 20;

    public IEnumerable<(string Name, byte[] Input)> CreateSeeds() =>
        [("unchanged", []), ("one-edit", [0, 1, 0xFF]), ("two-edits", [0, 2, 3, 0, 4, 0x80])];

    public string Run(byte[] input)
    {
        var file = Valid.ToArray();
        for (var edit = input.AsSpan(); edit.Length >= 3; edit = edit[3..])
            file[Positions[BinaryPrimitives.ReadUInt16LittleEndian(edit) % Positions.Length]] = edit[2];
        KeyValueStore store;
        try
        {
            store = Import(file);
        }
        catch (InvalidDataException)
        {
            return "rejected";
        }

        var exported = Export(store);
        if (!Export(Import(exported)).AsSpan().SequenceEqual(exported))
            throw new FuzzFindingException("an imported store changed when it was exported and imported again");
        var root = new AuthIdentity { User = "root", AuthRevision = store.Auth.Revision };
        Apply(
            store,
            new() { LeaseRevoke = new() { ID = 7 }, Identity = root },
            new() { DeleteRange = new() { Key = Key(0), RangeEnd = Key(0) }, Identity = root },
            new() { Compact = new() { Revision = store.Revision }, Identity = root });
        return "accepted";
    }

    private static KeyValueStore CreateStore()
    {
        var store = new KeyValueStore(new InMemoryOrderedStore());
        Apply(store, new Command { LeaseGrant = new() { ID = 7, TTL = 60 } });
        for (var i = 0; i < 12; i++)
        {
            var value = ByteString.CopyFrom(new byte[i * 300]);
            Apply(store, new Command { Put = new() { Key = Key(1 + (i % 4)), Value = value, Lease = i % 2 * 7 } });
        }

        Apply(
            store,
            new() { DeleteRange = new() { Key = Key(1), RangeEnd = Key(3) } },
            new() { Compact = new() { Revision = 7 } },
            new() { AuthRoleAdd = new() { Name = "app" } },
            new() { AuthRoleGrantPermission = new() { Name = "app", Perm = new() { Key = Key(1), RangeEnd = Key(3) } } },
            new() { AuthUserAdd = new() { Name = "root" } },
            new() { AuthUserGrantRole = new() { User = "root", Role = "root" } },
            new() { AuthUserGrantRole = new() { User = "root", Role = "app" } },
            new() { AuthEnable = new() });
        return store;
    }

    private static ByteString Key(int number) => ByteString.CopyFrom((byte)number);

    private static void Apply(KeyValueStore store, params Command[] commands)
    {
        var transaction = store.Begin();
        foreach (var command in commands)
            transaction.Apply(command);
        store.Commit(transaction);
        store.CompactStep(int.MaxValue);
    }

    private static KeyValueStore Import(byte[] file)
    {
        var ordered = new InMemoryOrderedStore();
        EtcdSnapshotImport.Run(new MemoryStream(file), ordered, CancellationToken.None);
        return new KeyValueStore(ordered);
    }

    private static byte[] Export(KeyValueStore store)
    {
        using var view = store.OpenView();
        using var file = new MemoryStream();
        foreach (var chunk in EtcdSnapshotExport.ReadChunks(view, static () => { }))
            chunk.Blob.WriteTo(file);
        return file.ToArray();
    }
}
