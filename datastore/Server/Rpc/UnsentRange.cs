// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipelines;
using Google.Protobuf;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;

namespace Raft.Server.Rpc;

/// <summary>
/// A response to a range that is being sent in parts. It is a feature of the call, which ends before its response is sent. Encoded messages
/// can be concatenated, so each part is a response with some of the fields.
/// </summary>
/// <param name="Writing">Completes when only the last part remains to be flushed.</param>
internal sealed record UnsentRange(int Bytes, Task Writing)
{
    /// <summary>Encoding a larger response at once would hold a second copy, and occupy a thread of the pool for too long.</summary>
    public const int WholeBytesMax = 4 * ListPart.BytesMax;

    public static UnsentRange Start(PipeWriter writer, RangeResponse response, int bytes) =>
        new(bytes, WriteAsync(writer, response, bytes));

    /// <summary>Returns false if the client has left.</summary>
    public static async ValueTask<bool> TryFlushAsync(PipeWriter writer) =>
        await writer.FlushAsync() is { IsCompleted: false, IsCanceled: false };

    private static async Task WriteAsync(PipeWriter writer, RangeResponse response, int bytes)
    {
        MessageFrame.WritePrefix(writer, bytes);
        var (part, partBytes) = (new RangeResponse { Header = response.Header }, 0);
        foreach (var pair in response.Kvs)
        {
            part.Kvs.Add(pair);
            if ((partBytes += pair.CalculateSize()) >= ListPart.BytesMax)
            {
                part.WriteTo(writer);
                (part, partBytes) = (new(), 0);
                if (!await TryFlushAsync(writer))
                {
                    return;
                }
            }
        }

        (part.More, part.Count) = (response.More, response.Count);
        part.WriteTo(writer);
    }
}
