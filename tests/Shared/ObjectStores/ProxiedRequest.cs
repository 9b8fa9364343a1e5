// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Raft.ObjectStores;

/// <summary>Forwards one request and its response, with at most one fault.</summary>
internal sealed class ProxiedRequest(HttpContext context, StoreFault? fault, Task healed, TransferHold? hold)
{
    private static readonly HashSet<string> HopHeaders =
        new(["Connection", "Expect", "Keep-Alive", "Transfer-Encoding"], StringComparer.OrdinalIgnoreCase);

    private readonly CancellationToken _aborted = context.RequestAborted;

    public async Task RunAsync(HttpMessageInvoker client, string target)
    {
        try
        {
            await (fault switch
            {
                StoreFault.Unavailable => RejectAsync(503, "SlowDown"),
                StoreFault.AccessDenied => RejectAsync(403, "AccessDenied"),
                StoreFault.BucketMissing => RejectAsync(404, "NoSuchBucket"),
                StoreFault.ClockSkew => RejectAsync(403, "RequestTimeTooSkewed"),
                StoreFault.BucketLock => RejectAsync(403, "ObjectLockedByBucketPolicy"),
                StoreFault.Full => RejectAsync(507, "InsufficientStorage"),
                StoreFault.ConnectionReset => throw new IOException("injected fault"),
                _ => ForwardAsync(client, target),
            });
        }
        catch (Exception) when (!context.Response.HasStarted)
        {
            // After the response has started, Kestrel handles the exception: it sends the pending bytes and closes the connection.
            context.Abort();
        }
    }

    private async Task RejectAsync(int status, string code)
    {
        await context.Request.Body.CopyToAsync(Stream.Null, _aborted);
        context.Response.StatusCode = status;
        context.Response.ContentType = "application/xml";
        await context.Response.WriteAsync($"<Error><Code>{code}</Code><Message>Injected {code}</Message></Error>", _aborted);
    }

    private async Task ForwardAsync(HttpMessageInvoker client, string target)
    {
        if (fault == StoreFault.Silence)
            await healed.WaitAsync(_aborted);

        using var request = CreateRequest(target);
        using var response = await client.SendAsync(request, _aborted);
        if (fault == StoreFault.LostResponse)
        {
            await response.Content.CopyToAsync(Stream.Null, _aborted);
            throw new IOException("injected fault");
        }

        context.Response.StatusCode = (int)response.StatusCode;
        foreach (var (name, values) in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated))
        {
            if (!HopHeaders.Contains(name))
                context.Response.Headers[name] = values.ToArray();
        }

        if (fault == StoreFault.MalformedHeaders)
            (context.Response.Headers.ETag, context.Response.Headers.LastModified) = ("\"\"", "yesterday");

        var content = await response.Content.ReadAsStreamAsync(_aborted);
        await CopyAsync(content, context.Response.Body, response.Content.Headers.ContentLength ?? 0, isUpload: false);
    }

    private HttpRequestMessage CreateRequest(string target)
    {
        var path = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var uri = new Uri(target + path, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var request = new HttpRequestMessage(new HttpMethod(context.Request.Method), uri);
        if (context.Request.ContentLength is { } length)
            request.Content = new Body(destination => CopyAsync(context.Request.Body, destination, length, isUpload: true));
        foreach (var (name, values) in context.Request.Headers)
        {
            if (!HopHeaders.Contains(name) && !request.Headers.TryAddWithoutValidation(name, values.ToString()))
                request.Content?.Headers.TryAddWithoutValidation(name, values.ToString());
        }

        if (fault == StoreFault.IgnoredRange)
            request.Headers.Range = null;
        return request;
    }

    private async Task CopyAsync(Stream source, Stream destination, long length, bool isUpload)
    {
        var buffer = new byte[64 * 1024];
        var untilMiddle = length / 2;
        while (true)
        {
            var limit = untilMiddle > 0 ? (int)Math.Min(untilMiddle, buffer.Length) : buffer.Length;
            var count = await source.ReadAsync(buffer.AsMemory(0, limit), _aborted);
            if (count == 0)
                return;
            if (untilMiddle == 0)
                await InjectAsync(buffer, isUpload);
            if (hold?.IsUpload == isUpload)
                await hold.PassAsync(count, _aborted);
            await destination.WriteAsync(buffer.AsMemory(0, count), _aborted);
            untilMiddle -= count;
        }
    }

    private async Task InjectAsync(byte[] buffer, bool isUpload)
    {
        switch (fault, isUpload)
        {
            case (StoreFault.TruncatedUpload, true) or (StoreFault.TruncatedDownload, false):
                throw new IOException("injected fault");
            case (StoreFault.CorruptedUpload, true) or (StoreFault.CorruptedDownload, false):
                buffer[0] ^= 1;
                break;
            case (StoreFault.StalledDownload, false):
                await healed.WaitAsync(_aborted);
                break;
        }
    }

    private sealed class Body(Func<Stream, Task> write) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => write(stream);

        // The Content-Length header of the original request applies.
        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
