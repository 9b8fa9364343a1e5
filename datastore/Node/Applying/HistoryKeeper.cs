// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.Protocol.V1;
using Raft.Serving;

namespace Raft.Node.Applying;

/// <summary>Owns the record that names the history of a store. It is in no hash, so an exact restore stays exact.</summary>
internal sealed class HistoryKeeper
{
    private volatile HistoryRecord _record = new();

    /// <summary>Empty if the store has none. Other threads read it, so each change replaces it.</summary>
    public HistoryRecord Record => _record;

    private static ReadOnlySpan<byte> Key => "history"u8;

    public static HistoryRecord Read(StoreView view) => view.GetNodeValue(Key) is { } bytes ? HistoryRecord.Parser.ParseFrom(bytes) : new();

    public static void Write(StoreTransaction transaction, HistoryRecord record) => transaction.PutNodeValue(Key, record.ToByteArray());

    public void Load(ConcurrentStore store)
    {
        using var view = store.OpenView();
        _record = Read(view);
    }

    /// <summary>Several leaders can propose an identity. The first one in the log counts.</summary>
    public void Begin(StoreTransaction transaction, ulong id, long unixMs)
    {
        if (!_record.AwaitsId)
            return;

        var named = new HistoryRecord(_record) { Id = id, AwaitsId = false, BeganUnixMs = unixMs };
        Write(transaction, named);
        _record = named;
    }
}
