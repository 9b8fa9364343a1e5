// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Raft.Benchmarks.Http2;

/// <summary>The headers of gRPC requests, which differ only in the path.</summary>
internal sealed unsafe class RequestHeaders
{
    private const int PathAt = 2;

    private readonly Nghttp2.Header[] _headers;

    // The headers contain pointers to these arrays, which must therefore remain alive.
    private readonly byte[][] _texts;

    public RequestHeaders(string authority, string? token)
    {
        string[] texts =
        [
            ":method", "POST", ":scheme", "http", ":path", "/", ":authority", authority,
            "content-type", "application/grpc", "te", "trailers", "user-agent", "raft-benchmarks",
            .. token is null ? (string[])[] : ["token", token],
        ];
        _headers = GC.AllocateArray<Nghttp2.Header>(texts.Length / 2, pinned: true);
        _texts = [.. texts.Select(LoadCall.Pinned)];
        for (var header = 0; header < _headers.Length; header++)
        {
            var (name, value) = (_texts[2 * header], _texts[(2 * header) + 1]);
            _headers[header] = new()
            {
                Name = Address(name),
                NameLength = (nuint)name.Length,
                Value = Address(value),
                ValueLength = (nuint)value.Length,
                Flags = Nghttp2.PointersStayValid,
            };
        }
    }

    public nuint Count => (nuint)_headers.Length;

    /// <param name="path">A pinned array that must remain alive until the request has been sent.</param>
    public Nghttp2.Header* For(byte[] path)
    {
        _headers[PathAt].Value = Address(path);
        _headers[PathAt].ValueLength = (nuint)path.Length;
        return (Nghttp2.Header*)Unsafe.AsPointer(ref MemoryMarshal.GetArrayDataReference(_headers));
    }

    private static byte* Address(byte[] pinned) => (byte*)Unsafe.AsPointer(ref MemoryMarshal.GetArrayDataReference(pinned));
}
