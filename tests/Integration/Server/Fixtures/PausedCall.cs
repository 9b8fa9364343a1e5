// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using Google.Protobuf;
using Grpc.Core;

namespace Raft.Server.Tests.Fixtures;

/// <summary>The body of a unary call. It is sent in two halves, and the second waits for a signal.</summary>
internal sealed class PausedCall : HttpContent
{
    private readonly TaskCompletionSource _paused = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly byte[] _frame;
    private readonly Task _resumed;

    public PausedCall(IMessage request, Task resumed)
    {
        (_frame, _resumed) = ([0, 0, 0, 0, 0, .. request.ToByteArray()], resumed);
        BinaryPrimitives.WriteInt32BigEndian(_frame.AsSpan(1), _frame.Length - 5);
        Headers.ContentType = new("application/grpc");
    }

    /// <summary>Whether a byte is sent now and then during the pause, as over a slow link.</summary>
    public bool Trickles { get; init; }

    public Task Paused => _paused.Task;

    /// <summary>Sends the call, and returns its status. A broken stream or connection counts as UNAVAILABLE.</summary>
    public async Task<Status> SendAsync(HttpClient http, string url)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, url)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = this,
        };
        try
        {
            using var response = await http.SendAsync(request, TestContext.Current.CancellationToken);
            var fields = response.Headers.Concat(response.TrailingHeaders).ToDictionary(field => field.Key, field => field.Value.First());
            var code = (StatusCode)int.Parse(fields["grpc-status"], CultureInfo.InvariantCulture);
            return new(code, fields.GetValueOrDefault("grpc-message", ""));
        }
        catch (HttpRequestException error)
        {
            return new(StatusCode.Unavailable, error.Message);
        }
    }

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
    {
        var sent = _frame.Length / 2;
        await stream.WriteAsync(_frame.AsMemory(0, sent));
        await stream.FlushAsync();
        _paused.TrySetResult();
        while (Trickles && await Task.WhenAny(_resumed, Task.Delay(100)) != _resumed)
        {
            await stream.WriteAsync(_frame.AsMemory(sent++, 1));
            await stream.FlushAsync();
        }

        await _resumed;
        await stream.WriteAsync(_frame.AsMemory(sent));
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }
}
