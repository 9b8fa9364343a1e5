// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;
using Google.Protobuf;
using Raft.Benchmarks.Http2;

namespace Raft.Benchmarks.Loads;

/// <summary>
/// A serialized request that is reused for different keys by overwriting the key digits in place. Each template belongs to a single client,
/// which has at most one call in flight.
/// </summary>
internal sealed class RequestTemplate
{
    private const long Placeholder = 9_000_000_000;

    private readonly List<(int Offset, long Distance)> _keys = [];

    /// <param name="path">The path of the method.</param>
    /// <param name="message">The request, with keys from <see cref="Key"/>.</param>
    /// <param name="responseBytesMin">The minimum size of a valid response.</param>
    public RequestTemplate(byte[] path, IMessage message, int responseBytesMin)
    {
        (Path, Bytes, ResponseBytesMin) = (path, LoadCall.Frame(message), responseBytesMin);
        var prefix = Encoding.ASCII.GetBytes(KeySpace.Prefix);
        for (var found = Find(prefix, 0); found >= 0; found = Find(prefix, found + 1))
        {
            var offset = found + prefix.Length;
            _keys.Add((offset, ReadDigits(offset) - Placeholder));
        }
    }

    public byte[] Path { get; }

    /// <summary>The message with its gRPC prefix.</summary>
    public byte[] Bytes { get; }

    public int ResponseBytesMin { get; }

    /// <summary>A placeholder for the selected key, or for a key at the given distance after it.</summary>
    public static ByteString Key(long distance = 0) => ByteString.CopyFromUtf8(KeySpace.Name(Placeholder + distance));

    public void Choose(long key)
    {
        foreach (var (offset, distance) in _keys)
        {
            var rest = key + distance;
            for (var digit = KeySpace.Digits - 1; digit >= 0; digit--)
            {
                (rest, var last) = Math.DivRem(rest, 10);
                Bytes[offset + digit] = (byte)('0' + last);
            }
        }
    }

    private int Find(byte[] prefix, int start) => Bytes.AsSpan(start).IndexOf(prefix) is var found and >= 0 ? start + found : -1;

    private long ReadDigits(int offset) => long.Parse(Bytes.AsSpan(offset, KeySpace.Digits), CultureInfo.InvariantCulture);
}
