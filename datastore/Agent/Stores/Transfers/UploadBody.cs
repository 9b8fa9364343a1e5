// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.Agent.Stores.Transfers;

/// <summary>The body of one request. It reports progress whenever the HTTP client reads more data to send.</summary>
internal sealed class UploadBody(ReadOnlyMemory<byte> content, Action onProgress)
{
    public ReadOnlyMemory<byte> Content => content;

    public Stream OpenRead() => new Reader(MemoryMarshal.TryGetArray(content, out var array) ? array : content.ToArray(), onProgress);

    // A stream that reports read progress. One override is enough: in a derived class, MemoryStream routes all other bulk reads and copies
    // through it.
    private sealed class Reader(ArraySegment<byte> content, Action onProgress)
        : MemoryStream(content.Array!, content.Offset, content.Count, writable: false)
    {
        public override int Read(byte[] buffer, int offset, int count)
        {
            onProgress();
            return base.Read(buffer, offset, count);
        }
    }
}
