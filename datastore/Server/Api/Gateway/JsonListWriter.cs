// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;
using Raft.Server.Api.Lists;

namespace Raft.Server.Api.Gateway;

/// <summary>Writes a list as one JSON value. Each part is formatted as a response of its own, and then trimmed to fit the others.</summary>
/// <param name="outer">The gateway's request.</param>
internal sealed class JsonListWriter(HttpContext outer) : ListWriter
{
    /// <summary>The field names and numbers of a pair take up to about this many bytes.</summary>
    private const int PairBytes = 128;

    private bool _isStarted;

    public override bool Converts => true;

    public override long SizeOf(ListPart part) => (2L * part.Length) + ((long)PairBytes * part.Pairs);

    public override ReadOnlyMemory<byte> Convert(ListPart part, ResponseHeader? header)
    {
        var response = RangeResponse.Parser.ParseFrom(part.Bytes.Span);
        response.Header = header;
        response.MergeFrom(part.Tail);
        var json = MemoryMarshal.AsMemory(JsonResponse.Format(response, isStreamed: false));
        if (header is null)
        {
            // The bracket becomes the comma after the previous part.
            json = json["""{"kvs":""".Length..];
            json.Span[0] = (byte)',';
        }

        return part.Tail is null ? json[..^"]}".Length] : json;
    }

    public override Task WriteAsync(ReadOnlyMemory<byte> bytes, RangeResponse? tail, CancellationToken aborted)
    {
        _isStarted = true;
        return JsonOutput.WriteAsync(outer, bytes, isLast: tail is not null, aborted);
    }

    /// <summary>The status 200 has been sent, so only a broken response can report the failure.</summary>
    public override Task FailAsync()
    {
        if (_isStarted)
        {
            outer.Abort();
        }

        return Task.CompletedTask;
    }
}
