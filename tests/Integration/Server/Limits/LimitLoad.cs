// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Limits;

namespace Raft.Server.Tests.Limits;

/// <summary>The code of a refused call, and the limit that its response names.</summary>
internal sealed record Refusal(StatusCode Code, string? Limit);

/// <summary>A member with one shrunken limit, and the kinds of load with which <see cref="RefusalTests"/> reach it.</summary>
internal sealed partial class LimitLoad : IAsyncDisposable
{
    private const string Trailer = "raft-limit";
    private const int CallsPerRound = 8;

    private readonly InProcessServer _server;
    private readonly GrpcChannel _channel;
    private readonly HttpClient _http = new();
    private readonly ConcurrentBag<IDisposable> _open = [];
    private Task _preparing = Task.CompletedTask;

    private LimitLoad(InProcessServer server, string metricsUrl, Limit limit) =>
        (_server, _channel, MetricsUrl, Limit) = (server, GrpcChannel.ForAddress(server.ClientUrl), metricsUrl, limit);

    public Limit Limit { get; }

    public string ClientUrl => _server.ClientUrl;

    public string PeerUrl => _server.PeerUrl;

    public string MetricsUrl { get; }

    /// <param name="neighbors">Limits that admit only one call at a time.</param>
    public static async Task<LimitLoad> StartAsync(string name, long size, string[] neighbors)
    {
        var metricsUrl = $"http://127.0.0.1:{FreePort.Take()}";
        var server = await InProcessServer.StartWithLimitsAsync(
            table =>
            {
                foreach (var limit in table.All)
                    limit.Size = limit.Name == name ? size : neighbors.Contains(limit.Name) ? 1 : limit.Size;
            },
            "--memory-limit=1GiB", "--bcrypt-cost=9", $"--listen-metrics-urls={metricsUrl}");
        var services = server.Application.Services;
        services.GetRequiredService<ResponseBudget>().StandstillMax = TimeSpan.Zero;
        return new(server, metricsUrl, services.GetRequiredService<LimitTable>().All.Single(limit => limit.Name == name));
    }

    public LimitLoad WithKeys(int keys, int valueBytes) => Prepare(new BulkClient(_channel).FillAsync("k", keys, valueBytes));

    public LimitLoad WithRate() =>
        Prepare(new Tenants.TenantsClient(_channel).SetQuotaAsync(new() { Quota = new() { WriteRate = 100 } }).ResponseAsync);

    public LimitLoad WithRoot() => Prepare(Task.Run(async () =>
    {
        var auth = new Auth.AuthClient(_channel);
        await auth.UserAddAsync(new() { Name = "root", Password = "secret" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
    }));

    /// <summary>Opens connections until the member closes one.</summary>
    public async Task<Refusal?> ConnectAsync(string url)
    {
        var reads = new List<Task>();
        await Until.TrueAsync("a connection is closed", () =>
        {
            reads.Add(Task.Run(async () => await (await OpenAsync(url)).ReadAsync(new byte[1])));
            return Limit.Refusals > 0 && reads.Exists(static read => read.IsCompleted);
        });
        return null;
    }

    /// <summary>Starts rounds of calls whose responses stay unread, until one names a limit.</summary>
    public async Task<Refusal?> FloodAsync(string method, IMessage request, string? timeout = null)
    {
        await _preparing;
        byte[] frame = [0, 0, 0, 0, 0, .. request.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - 5);
        var refused = new TaskCompletionSource<Refusal?>();
        while (!refused.Task.IsCompleted)
            await Task.WhenAny(refused.Task, Task.WhenAll(Enumerable.Range(0, CallsPerRound).Select(_ => CallAsync()))).Unwrap();
        return await refused.Task;

        async Task CallAsync()
        {
            using var call = new HttpRequestMessage(HttpMethod.Post, $"{ClientUrl}/{method}")
            {
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Content = new ByteArrayContent(frame) { Headers = { ContentType = new("application/grpc") } },
            };
            if (timeout is not null)
                call.Headers.Add("grpc-timeout", timeout);
            try
            {
                var response = Keep(await _http.SendAsync(call, HttpCompletionOption.ResponseHeadersRead));
                if (response.Headers.TryGetValues(Trailer, out var names))
                    refused.TrySetResult(new(Enum.Parse<StatusCode>(response.Headers.GetValues("grpc-status").Single()), names.Single()));
            }
            catch (HttpRequestException) when (timeout is not null)
            {
                // The member resets a call at its deadline.
            }
        }
    }

    /// <summary>Sends the beginning of a JSON request, and reads the error.</summary>
    public async Task<Refusal?> SendHalfAsync()
    {
        var stream = await OpenAsync(ClientUrl);
        await stream.WriteAsync("POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\n{"u8.ToArray());
        using var reader = new StreamReader(stream);
        var text = "";
        while (JsonError().Match(text) is { Success: false })
            text += (await reader.ReadLineAsync() ?? throw new EndOfStreamException(text)) + "\n";
        var error = JsonError().Match(text);
        return new(Enum.Parse<StatusCode>(error.Groups["code"].Value), error.Groups["limit"].Value);
    }

    /// <summary>Creates watches until one is refused, and then ends the stream to get its trailers.</summary>
    public async Task<Refusal?> WatchAsync(WatchRequest create)
    {
        using var call = new Watch.WatchClient(_channel).Watch();
        var created = 0;
        for (; !(await ExchangeAsync(call, create)).Canceled; created++)
        {
        }

        Assert.Equal("etcdserver: too many requests", call.ResponseStream.Current.CancelReason);
        for (var id = 0; id < created; id++)
            await ExchangeAsync(call, new() { CancelRequest = new() { WatchId = id } });
        await call.RequestStream.CompleteAsync();
        Assert.False(await call.ResponseStream.MoveNext());
        return new(call.GetStatus().StatusCode, call.GetTrailers().GetValue(Trailer));
    }

    /// <summary>Deletes all keys in one revision while they are watched.</summary>
    public async Task<Refusal?> WatchDeletionAsync(WatchRequest create)
    {
        await _preparing;
        using var call = new Watch.WatchClient(_channel).Watch();
        await ExchangeAsync(call, create);
        await new BulkClient(_channel).DeleteAsync("k");
        var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext());
        return new(error.StatusCode, error.Trailers.GetValue(Trailer));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var open in _open.Append(_http).Append(_channel))
            open.Dispose();
        await _server.DisposeAsync();
    }

    private static async Task<WatchResponse> ExchangeAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call, WatchRequest request)
    {
        await call.RequestStream.WriteAsync(request);
        Assert.True(await call.ResponseStream.MoveNext());
        return call.ResponseStream.Current;
    }

    [GeneratedRegex($"""(?s){Trailer}: (?<limit>\w+).*"code":(?<code>\d+)""")]
    private static partial Regex JsonError();

    private LimitLoad Prepare(Task preparing)
    {
        _preparing = preparing;
        return this;
    }

    private async Task<NetworkStream> OpenAsync(string url)
    {
        var client = Keep(new TcpClient());
        await client.ConnectAsync(IPAddress.Loopback, new Uri(url).Port);
        return client.GetStream();
    }

    private T Keep<T>(T open)
        where T : IDisposable
    {
        _open.Add(open);
        return open;
    }
}
