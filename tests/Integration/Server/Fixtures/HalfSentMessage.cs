// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Net;

namespace Raft.Server.Tests.Fixtures;

/// <summary>A request body that declares a 2 MiB message but sends only one byte of it.</summary>
internal sealed class HalfSentMessage : HttpContent
{
    private const int AnnouncedBytes = 2 * 1024 * 1024;

    private readonly TaskCompletionSource _halfSent = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _disposed = new();

    public HalfSentMessage() => Headers.ContentType = new("application/grpc");

    public Task IsHalfSent => _halfSent.Task;

    /// <summary>Creates a request for the given method with a half-sent body.</summary>
    public HttpRequestMessage To(LocalMember member, string method) => new(HttpMethod.Post, $"{member.ClientUrl}/{method}")
    {
        Version = HttpVersion.Version20,
        VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        Content = this,
    };

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
    {
        var start = new byte[6];
        BinaryPrimitives.WriteInt32BigEndian(start.AsSpan(1), AnnouncedBytes);
        await stream.WriteAsync(start);
        await stream.FlushAsync();
        _halfSent.SetResult();
        await Task.Delay(Timeout.Infinite, _disposed.Token);
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }

    protected override void Dispose(bool disposing)
    {
        _disposed.Cancel();
        base.Dispose(disposing);
    }
}
