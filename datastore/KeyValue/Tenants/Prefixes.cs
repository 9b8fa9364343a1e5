// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;

namespace Raft.KeyValue.Tenants;

/// <summary>Treats keys as paths.</summary>
public static class Prefixes
{
    private static readonly ByteString Zero = ByteString.CopyFrom(0);

    /// <summary>Returns the keys that start with a prefix, as in a range request.</summary>
    public static (ByteString First, ByteString End) RangeOf(ByteString prefix) =>
        (prefix.IsEmpty ? Zero : prefix,
            prefix.Span.TrimEnd(byte.MaxValue) is [.. var head, var last] ? ByteString.CopyFrom([.. head, (byte)(last + 1)]) : Zero);

    /// <summary>
    /// Returns the length of a key up to and including the slash that ends its next segment, or 0 if there is none. A segment is never
    /// empty, so the first segment of <c>/registry/pods</c> is <c>/registry/</c>.
    /// </summary>
    public static int EndOfSegment(ReadOnlySpan<byte> key, int start) =>
        start < key.Length && key[(start + 1)..].IndexOf((byte)'/') is >= 0 and var slash ? start + slash + 2 : 0;
}
