// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipelines;
using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Raft.Server.Api.Lists;
using Raft.Server.Calls;
using Raft.Server.Calls.Wire;
using Raft.Server.Limits;

namespace Raft.Server.Api.Gateway;

/// <summary>
/// An in-process gRPC call. The request passes through the same endpoint and checks as a request from a gRPC client.
/// </summary>
internal sealed class LocalCall : IHttpResponseTrailersFeature, IHttpRequestLifetimeFeature, IAsyncDisposable
{
    private const string GrpcStatus = "grpc-status";
    private const string GrpcMessage = "grpc-message";

    /// <summary>Prefix of the HTTP headers that become gRPC metadata.</summary>
    private const string MetadataPrefix = "Grpc-Metadata-";

    private readonly Pipe _request = new();
    private readonly Pipe _response = new();
    private readonly CancellationTokenSource _aborted;
    private readonly DefaultHttpContext _context;

    /// <summary>Starts on first use, after which only the endpoint may use the context, which is not thread-safe.</summary>
    private readonly Lazy<Task> _running;

    private IMessage? _handedOver;

    /// <param name="outer">The originating HTTP request.</param>
    /// <param name="endpoint">The endpoint of the method.</param>
    /// <param name="path">The path of the method.</param>
    /// <param name="list">Receives the response to a range, in place of the call's own response.</param>
    public LocalCall(HttpContext outer, Endpoint endpoint, string path, ListWriter? list = null)
    {
        _aborted = CancellationTokenSource.CreateLinkedTokenSource(outer.RequestAborted);
        RequestAborted = _aborted.Token;
        var features = new FeatureCollection();
        features.Set<IHttpRequestFeature>(new HttpRequestFeature
        {
            Method = HttpMethods.Post,
            Protocol = HttpProtocol.Http2,
            Scheme = outer.Request.Scheme,
            Path = path,
            Headers = CreateHeaders(outer.Request.Headers),
            Body = _request.Reader.AsStream(),
        });
        features.Set<IHttpResponseFeature>(new ResponseFeature(outer));
        features.Set(outer.Features.Get<IHttpConnectionFeature>());
        features.Set(outer.Features.Get<IConnectionLifetimeNotificationFeature>());
        features.Set(outer.Features.Get<ConnectionAccount>());
        features.Set(Call.Of(outer));
        features.Set(list);
        features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(_response.Writer.AsStream()));
        features.Set<IHttpResponseTrailersFeature>(this);
        features.Set<IHttpRequestLifetimeFeature>(this);
        _context = new DefaultHttpContext(features) { RequestServices = outer.RequestServices };
        _context.SetEndpoint(endpoint);
        Call.Of(outer).Deadline = new(_context);
        _running = new(() => RunAsync(endpoint.RequestDelegate!));
    }

    /// <summary>Gets the gRPC request and its first message, before the endpoint runs.</summary>
    public Action<HttpContext, IMessage>? Starting { get; init; }

    /// <summary>Gets the gRPC request after the endpoint has run.</summary>
    public Action<HttpContext>? Ended { get; init; }

    public IHeaderDictionary Trailers { get; set; } = new HeaderDictionary();

    public CancellationToken RequestAborted { get; set; }

    public void Abort() => _aborted.Cancel();

    public async Task SendAsync(IMessage message)
    {
        if (!_running.IsValueCreated)
        {
            Starting?.Invoke(_context, message);
            _ = _running.Value;
        }

        MessageFrame.Write(_request.Writer, message, message.CalculateSize());
        await _request.Writer.FlushAsync(RequestAborted);
    }

    /// <summary>Completes the request stream.</summary>
    public void EndSending()
    {
        _ = _running.Value;
        _request.Writer.Complete();
    }

    /// <summary>Waits for the next response message and returns its size without consuming it. Returns 0 if the call has ended.</summary>
    public async ValueTask<long> PeekSizeAsync()
    {
        var buffer = (await _response.Reader.ReadAtLeastAsync(MessageFrame.PrefixBytes, RequestAborted)).Buffer;
        var bytes = buffer.Length >= MessageFrame.PrefixBytes ? MessageFrame.ReadLength(buffer) : 0;
        _response.Reader.AdvanceTo(buffer.Start);
        return bytes;
    }

    /// <summary>Returns the next response message, or null if the call has completed successfully.</summary>
    /// <exception cref="RpcException">The call has failed.</exception>
    public async Task<IMessage?> NextAsync(MessageParser parser)
    {
        while (true)
        {
            var read = await _response.Reader.ReadAsync(RequestAborted);
            var buffer = read.Buffer;
            if (buffer.Length >= MessageFrame.PrefixBytes)
            {
                var end = MessageFrame.PrefixBytes + MessageFrame.ReadLength(buffer);
                if (buffer.Length >= end)
                {
                    var message = parser.ParseFrom(buffer.Slice(MessageFrame.PrefixBytes, end - MessageFrame.PrefixBytes));
                    _response.Reader.AdvanceTo(buffer.GetPosition(end));
                    return message;
                }
            }

            _response.Reader.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted)
            {
                await _running.Value;
                ThrowIfFailed();
                return null;
            }
        }
    }

    /// <summary>Returns the response of a unary method. It is handed over as an object, and an empty message takes its place.</summary>
    /// <exception cref="RpcException">The call has failed.</exception>
    public async Task<IMessage> ResponseAsync(MessageParser parser)
    {
        while (await NextAsync(parser) is not null)
        {
        }

        return _handedOver!;
    }

    public async ValueTask DisposeAsync()
    {
        await _aborted.CancelAsync();
        await _request.Writer.CompleteAsync();
        await _response.Reader.CompleteAsync();
        await (_running.IsValueCreated ? _running.Value : Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _aborted.Dispose();
    }

    /// <summary>
    /// Creates the gRPC request headers from the token and metadata. The client certificate is not forwarded: as in etcd, gateway clients
    /// authenticate with tokens.
    /// </summary>
    private static IHeaderDictionary CreateHeaders(IHeaderDictionary outer)
    {
        IHeaderDictionary headers = new HeaderDictionary();
        (headers.ContentType, headers.TE) = (GrpcContentType.Default, "trailers");
        if (outer.Authorization.Count > 0)
        {
            headers.Authorization = outer.Authorization;
        }

        foreach (var (name, values) in outer)
        {
            if (name.StartsWith(MetadataPrefix, StringComparison.OrdinalIgnoreCase))
            {
                headers[name[MetadataPrefix.Length..]] = values;
            }
        }

        return headers;
    }

    private async Task RunAsync(RequestDelegate endpoint)
    {
        Exception? problem = null;
        try
        {
            await Task.Yield();
            try
            {
                await endpoint(_context);
            }
            finally
            {
                _handedOver = Call.Of(_context).Response;
                Ended?.Invoke(_context);
            }

            await _context.Response.CompleteAsync();
        }
        catch (Exception error)
        {
            problem = error;
        }

        await _response.Writer.CompleteAsync(problem);
    }

    /// <summary>
    /// Defers completion callbacks to the outer request, so that the memory stays reserved until the JSON response has been sent.
    /// </summary>
    private sealed class ResponseFeature(HttpContext outer) : HttpResponseFeature
    {
        public override void OnCompleted(Func<object, Task> callback, object state) => outer.Response.OnCompleted(callback, state);
    }

    private void ThrowIfFailed()
    {
        var from = Trailers.ContainsKey(GrpcStatus) ? Trailers : _context.Response.Headers;
        var code = int.TryParse(from[GrpcStatus], out var number) ? (StatusCode)number : StatusCode.Unknown;
        if (code != StatusCode.OK)
        {
            throw new RpcException(
                new Status(code, WebUtility.UrlDecode(from[GrpcMessage].ToString().Replace("+", "%2B", StringComparison.Ordinal))));
        }
    }
}
