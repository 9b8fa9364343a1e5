// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Writing;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Standby;

/// <summary>The first parts of a source's revision that is larger than a request. They wait in the store, invisible to clients.</summary>
internal static class StagedChanges
{
    public static void Add(Overlay overlay, long offset, IEnumerable<Event> changes) =>
        overlay.Put(KeyLayout.StagedKey(offset), new SourceRevision { Changes = { changes } }.ToByteArray());

    /// <summary>Enumerates the parts in order. Each one's offset leads to the next, so no cursor is needed.</summary>
    public static IEnumerable<IList<Event>> ReadParts(IStateReader reader)
    {
        for (var offset = 0L; reader.TryGet(KeyLayout.StagedKey(offset), out var record);)
        {
            var part = SourceRevision.Parser.ParseFrom(record.Span).Changes;
            offset += part.Count;
            yield return part;
        }
    }

    public static void Delete(Overlay overlay, IEnumerable<IList<Event>> parts)
    {
        var offset = 0L;
        foreach (var part in parts)
        {
            overlay.Delete(KeyLayout.StagedKey(offset));
            offset += part.Count;
        }
    }
}
