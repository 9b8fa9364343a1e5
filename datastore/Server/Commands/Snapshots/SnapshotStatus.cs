// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Raft.Backup;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Ports;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Settings;
using Raft.Storage.Ordered;

namespace Raft.Server.Commands.Snapshots;

/// <summary>A summary of a snapshot, as printed by <c>etcdutl snapshot status</c>.</summary>
/// <param name="Hash">The hash that <c>etcdctl endpoint hashkv</c> prints for a member with the same data.</param>
/// <param name="Bytes">Size of the file in bytes.</param>
internal sealed record SnapshotStatus(uint Hash, long Revision, long Keys, long Bytes)
{
    /// <summary>The size of the largest file whose records fit into a modest part of the memory, even if they are tiny.</summary>
    public static long InMemoryBytesMax => Math.Min(64L << 20, ProcessMemory.Detected.TotalBytes / 64);

    /// <summary>Loads a snapshot as a restore does, so that both refuse the same files, and the hash is that of a member.</summary>
    /// <param name="inMemoryBytesMax">Larger files, and those in the format of backups, need a copy in the temporary directory.</param>
    /// <exception cref="SnapshotException">The snapshot is invalid.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public static async Task<SnapshotStatus> ReadAsync(string path, bool skipHashCheck, long inMemoryBytesMax)
    {
        using var snapshot = await SnapshotFile.OpenAsync(path, skipHashCheck);
        try
        {
            var fitsInMemory = snapshot.IsEtcd && snapshot.LengthBytes <= inMemoryBytesMax;
            return fitsInMemory ? ReadInMemory(snapshot) : await ReadOnDiskAsync(snapshot);
        }
        catch (InvalidDataException error)
        {
            throw new SnapshotException($"Cannot read the data of the snapshot '{path}': {error.Message}", error);
        }
    }

    /// <summary>Formats the summary in one of etcdutl's output formats: simple, json, table or fields.</summary>
    public string Write(string form) => form switch
    {
        "json" => Json(),
        "table" => Table(),
        "fields" => string.Create(
            CultureInfo.InvariantCulture, $"\"Hash\" : {Hash}\n\"Revision\" : {Revision}\n\"Keys\" : {Keys}\n\"Size\" : {Bytes}"),
        _ => string.Join(", ", Cells()),
    };

    private static SnapshotStatus ReadInMemory(SnapshotFile snapshot)
    {
        using var store = snapshot.LoadIntoMemory();
        return Of(store, snapshot.LengthBytes);
    }

    private static async Task<SnapshotStatus> ReadOnDiskAsync(SnapshotFile snapshot)
    {
        var folder = Directory.CreateTempSubdirectory("raft-snapshot-");
        try
        {
            using var store = RocksStore.Open(
                folder.CreateSubdirectory("store").FullName, folder.CreateSubdirectory("staging").FullName, new StoreOptions());
            await snapshot.LoadAsync(store, CancellationToken.None);
            return Of(store, snapshot.LengthBytes);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static SnapshotStatus Of(IOrderedStore store, long bytes)
    {
        using var view = new KeyValueStore(store).OpenView();
        var first = ByteString.CopyFrom(0);
        var keys = view.Range(
            new RangeRequest { Key = first, RangeEnd = first, CountOnly = true },
            new AuthIdentity { User = AuthState.Root, AuthRevision = view.Auth.Revision });
        return new(view.HashKv(0).Response!.Hash, view.Revision, keys.Response!.Count, bytes);
    }

    private string[] Cells() =>
    [
        Hash.ToString("x8", CultureInfo.InvariantCulture),
        Revision.ToString(CultureInfo.InvariantCulture),
        Keys.ToString(CultureInfo.InvariantCulture),
        Size(),
    ];

    private string Size()
    {
        string[] units = ["B", "kB", "MB", "GB", "TB"];
        var (size, unit) = ((double)Bytes, 0);
        for (; size >= 1000 && unit < units.Length - 1; unit++)
        {
            size /= 1000;
        }

        return size.ToString(size < 10 && unit > 0 ? "0.0" : "0", CultureInfo.InvariantCulture) + " " + units[unit];
    }

    private string Json()
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            json.WriteNumber("hash", Hash);
            json.WriteNumber("revision", Revision);
            json.WriteNumber("totalKey", Keys);
            json.WriteNumber("totalSize", Bytes);
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(bytes.ToArray());
    }

    private string Table()
    {
        string[] headings = ["HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE"];
        var cells = Cells();
        var widths = headings.Zip(cells, (head, cell) => Math.Max(head.Length, cell.Length)).ToArray();
        var line = $"+{string.Join('+', widths.Select(width => new string('-', width + 2)))}+";
        string Row(string[] texts) => $"|{string.Concat(texts.Select((text, column) => $" {text.PadLeft(widths[column])} |"))}";

        return string.Join('\n', line, Row(headings), line, Row(cells), line);
    }
}
