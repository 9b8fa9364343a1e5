// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Raft.Server.Api.Gateway;

namespace Raft.Server.Tests.Headers;

/// <summary>Lets gRPC clients call the JSON gateway. A stream sends the requests that were written before its first read.</summary>
internal sealed class GatewayInvoker(HttpClient http) : CallInvoker
{
    /// <summary>The client closes an abandoned stream at once, instead of waiting for its end.</summary>
    public static HttpClient CreateClient(string url) =>
        new(new SocketsHttpHandler { MaxResponseDrainSize = 0 }) { BaseAddress = new(url) };

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        return new(ReadAsync(), Task.FromResult(Metadata.Empty), () => Status.DefaultSuccess, () => [], () => { });

        async Task<TResponse> ReadAsync()
        {
            using var call = new Exchange<TRequest, TResponse>(http, method, options) { Body = $"{request}" };
            Assert.True(await call.MoveNext(options.CancellationToken));
            return call.Current;
        }
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        var call = new Exchange<TRequest, TResponse>(http, method, options) { Body = $"{request}" };
        return new(call, Task.FromResult(Metadata.Empty), () => Status.DefaultSuccess, () => [], call.Dispose);
    }

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options)
    {
        var call = new Exchange<TRequest, TResponse>(http, method, options);
        return new(call, call, Task.FromResult(Metadata.Empty), () => Status.DefaultSuccess, () => [], call.Dispose);
    }

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

    private sealed class Exchange<TRequest, TResponse>(HttpClient http, IMethod method, CallOptions options)
        : IClientStreamWriter<TRequest>, IAsyncStreamReader<TResponse>, IDisposable
    {
        private readonly (string Path, MethodDescriptor Method) _route =
            GatewayRoutes.All.First(route => route.Method.FullName == $"{method.ServiceName}.{method.Name}");

        private HttpResponseMessage? _response;
        private StreamReader? _lines;

        public string Body { get; set; } = "";

        public WriteOptions? WriteOptions { get; set; }

        public TResponse Current { get; private set; } = default!;

        public Task WriteAsync(TRequest message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(TRequest message, CancellationToken cancellationToken)
        {
            Body += message;
            return Task.CompletedTask;
        }

        public Task CompleteAsync() => Task.CompletedTask;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            _lines ??= await PostAsync(cancellationToken);
            if (await _lines.ReadLineAsync(cancellationToken) is not { } line)
                return false;
            var json = JsonElement.Parse(line);
            if (json.TryGetProperty("error", out _))
                throw new RpcException(new Status(StatusCode.Unknown, line));
            var message = _route.Method.IsServerStreaming ? json.GetProperty("result") : json;
            Current = (TResponse)_route.Method.OutputType.Parser.ParseJson(message.GetRawText());
            return true;
        }

        public void Dispose()
        {
            _lines?.Dispose();
            _response?.Dispose();
        }

        private async Task<StreamReader> PostAsync(CancellationToken cancellationToken)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, _route.Path) { Content = new StringContent(Body) };
            if (options.Headers?.GetValue("token") is { } token)
                request.Headers.TryAddWithoutValidation("Authorization", token);
            _response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
            return new StreamReader(await _response.Content.ReadAsStreamAsync(cancellationToken));
        }
    }
}
