// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Client.Reading;

/// <summary>A range of keys, as in a range request.</summary>
public sealed record KeyInterval(ByteString Start, ByteString End)
{
    public static KeyInterval All { get; } = new(ByteString.CopyFrom(0), ByteString.CopyFrom(0));

    /// <summary>Returns the first key after the given one.</summary>
    public static ByteString After(ByteString key) => ByteString.CopyFrom([.. key.Span, 0]);

    public static KeyInterval FromPrefix(string prefix)
    {
        if (prefix.Length == 0)
            return All;

        // The increment cannot overflow, because UTF-8 never contains the byte 0xFF.
        var end = Encoding.UTF8.GetBytes(prefix);
        end[^1]++;
        return new(ByteString.CopyFromUtf8(prefix), ByteString.CopyFrom(end));
    }

    public bool Overlaps(KeyInterval other) => EndsAfter(other.Start) && other.EndsAfter(Start);

    /// <summary>Returns the cluster ID and the current revision from a linearizable read, which needs access only to this range.</summary>
    public async Task<ResponseHeader> ReadHeaderAsync(CallInvoker cluster, CallOptions options) =>
        (await new KV.KVClient(cluster).RangeAsync(new() { Key = Start, CountOnly = true }, options)).Header;

    private bool EndsAfter(ByteString key) => End == All.End || key.Span.SequenceCompareTo((End.IsEmpty ? After(Start) : End).Span) < 0;
}
