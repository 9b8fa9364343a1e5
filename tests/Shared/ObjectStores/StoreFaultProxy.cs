// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Raft.ObjectStores;

/// <summary>A reverse proxy that injects faults. It preserves the Host header, so that request signatures remain valid.</summary>
public sealed class StoreFaultProxy : IAsyncDisposable
{
    private readonly HttpMessageInvoker _client = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
    private readonly Lock _lock = new();

    private WebApplication _server = null!;
    private TaskCompletionSource _healed = new();
    private StoreFault _fault;
    private int _skip;
    private int _remaining;
    private volatile int _faultCount;
    private volatile TransferHold? _hold;

    private StoreFaultProxy()
    {
    }

    public string Endpoint => _server.Urls.Single();

    /// <summary>The number of requests affected by a fault since the last call to <see cref="Inject"/>.</summary>
    public int FaultCount => _faultCount;

    /// <param name="target">The URL of the store, without a path.</param>
    /// <param name="address">The listen address. Defaults to the loopback interface.</param>
    /// <param name="certificate">Enables TLS for clients.</param>
    public static async Task<StoreFaultProxy> StartAsync(string target, IPAddress? address = null, X509Certificate2? certificate = null)
    {
        var proxy = new StoreFaultProxy();
        proxy._server = await InProcessHttpServer.StartAsync(
            context => proxy.Accept(context).RunAsync(proxy._client, target), address, certificate);
        return proxy;
    }

    /// <summary>Replaces the current fault. Both counts include only requests to which this kind of fault applies.</summary>
    /// <param name="requests">The number of requests that fail.</param>
    /// <param name="skip">The number of requests that succeed first.</param>
    public void Inject(StoreFault fault, int requests = int.MaxValue, int skip = 0)
    {
        lock (_lock)
        {
            Heal();
            (_fault, _remaining, _skip, _faultCount) = (fault, requests, skip, 0);
            _healed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    public void Heal()
    {
        lock (_lock)
        {
            _remaining = 0;
            _healed.TrySetResult();
        }
    }

    /// <summary>Stalls uploads after the given number of bytes, counted across all requests that start after this call.</summary>
    public TransferHold HoldUploads(long afterBytes) => _hold = new TransferHold(afterBytes, isUpload: true);

    /// <summary>Stalls downloads after the given number of bytes, counted across all requests that start after this call.</summary>
    public TransferHold HoldDownloads(long afterBytes) => _hold = new TransferHold(afterBytes, isUpload: false);

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _client.Dispose();
    }

    private ProxiedRequest Accept(HttpContext context)
    {
        lock (_lock)
        {
            if (_remaining == 0 || !Applies(_fault, context.Request) || _skip-- > 0)
                return new ProxiedRequest(context, null, _healed.Task, _hold);
            _remaining--;
            _faultCount++;
            return new ProxiedRequest(context, _fault, _healed.Task, _hold);
        }
    }

    private static bool Applies(StoreFault fault, HttpRequest request) => fault switch
    {
        StoreFault.Full or StoreFault.TruncatedUpload or StoreFault.CorruptedUpload => request.ContentLength > 0,
        StoreFault.TruncatedDownload or StoreFault.StalledDownload or StoreFault.CorruptedDownload or StoreFault.IgnoredRange =>
            HttpMethods.IsGet(request.Method),
        _ => true,
    };
}
