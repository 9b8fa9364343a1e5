// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipelines;
using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Server.Rpc;

/// <summary>
/// A large response to a range that is encoded while it is sent. Encoding it at once would hold a second copy, and occupy a thread of the
/// pool for as long as hundreds of writes take. It is a feature of the call, which ends before its response is sent.
/// </summary>
internal sealed class UnsentRange(RangeResponse response, int bytes)
{
    public const int PartBytes = 256 * 1024;

    public int Bytes => bytes;

    /// <summary>Encoded messages can be concatenated, so each part is a response with some of the fields.</summary>
    public async Task SendAsync(PipeWriter writer)
    {
        MessageFrame.WritePrefix(writer, bytes);
        var (part, partBytes) = (new RangeResponse { Header = response.Header }, 0);
        foreach (var pair in response.Kvs)
        {
            part.Kvs.Add(pair);
            if ((partBytes += pair.CalculateSize()) >= PartBytes)
            {
                part.WriteTo(writer);
                (part, partBytes) = (new(), 0);
                if (await writer.FlushAsync() is { IsCompleted: true } or { IsCanceled: true })
                {
                    return;
                }
            }
        }

        (part.More, part.Count) = (response.More, response.Count);
        part.WriteTo(writer);
        await writer.FlushAsync();
    }
}
