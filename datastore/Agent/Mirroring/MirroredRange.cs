// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Google.Protobuf;

namespace Raft.Agent.Mirroring;

/// <summary>A range of keys, as in a range request.</summary>
internal sealed record MirroredRange(ByteString Start, ByteString End)
{
    public static MirroredRange All { get; } = new(ByteString.CopyFrom(0), ByteString.CopyFrom(0));

    /// <summary>Returns the first key after the given one.</summary>
    public static ByteString After(ByteString key) => ByteString.CopyFrom([.. key.Span, 0]);

    public static MirroredRange FromPrefix(string prefix)
    {
        if (prefix.Length == 0)
            return All;

        // The increment cannot overflow, because UTF-8 never contains the byte 0xFF.
        var end = Encoding.UTF8.GetBytes(prefix);
        end[^1]++;
        return new(ByteString.CopyFromUtf8(prefix), ByteString.CopyFrom(end));
    }
}
