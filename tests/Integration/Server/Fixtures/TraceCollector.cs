// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Raft.Server.Tests.Fixtures;

internal sealed record ReceivedSpan(string Service, string Name, string TraceId, string Id, string ParentId, long Start, long End);

/// <summary>Receives traces as OTLP over gRPC. The field numbers are those of OpenTelemetry's <c>trace.proto</c>.</summary>
internal sealed class TraceCollector : IAsyncDisposable
{
    private readonly WebApplication _app;

    private TraceCollector(TlsFolder? tls)
    {
        var (builder, port) = (WebApplication.CreateEmptyBuilder(new()), FreePort.Take());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            if (tls is not null)
                listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => new(DemandCertificate(tls)) });
        }));
        (_app, Address) = (builder.Build(), $"127.0.0.1:{port}");
        _app.Run(ReceiveAsync);
    }

    public string Address { get; }

    public ConcurrentQueue<ReceivedSpan> Spans { get; } = [];

    public ConcurrentQueue<ByteString> Requests { get; } = [];

    public string[] Options => ["--enable-distributed-tracing", $"--distributed-tracing-address={Address}"];

    /// <summary>If set, the collector rejects exports with another authorization, and quotes it.</summary>
    public string? Token { get; set; }

    /// <param name="tls">If set, the collector demands TLS and a client certificate.</param>
    public static async Task<TraceCollector> StartAsync(TlsFolder? tls = null)
    {
        var collector = new TraceCollector(tls);
        await collector._app.StartAsync();
        return collector;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private static SslServerAuthenticationOptions DemandCertificate(TlsFolder tls) => new()
    {
        ServerCertificate = X509Certificate2.CreateFromPemFile(tls.GetPath("server.crt"), tls.GetPath("server.key")),
        ClientCertificateRequired = true,
        CertificateChainPolicy = TlsFolder.Trust(tls.Authority),
        ApplicationProtocols = [SslApplicationProtocol.Http2],
    };

    /// <summary>Returns each occurrence of a field that has a length, or eight bytes.</summary>
    private static List<ByteString> Fields(ByteString message, int number)
    {
        var found = new List<ByteString>();
        using var input = message.CreateCodedInput();
        for (uint tag; (tag = input.ReadTag()) != 0;)
        {
            if (WireFormat.GetTagFieldNumber(tag) != number)
                input.SkipLastField();
            else if (WireFormat.GetTagWireType(tag) == WireFormat.WireType.Fixed64)
                found.Add(ByteString.CopyFrom(BitConverter.GetBytes(input.ReadFixed64())));
            else
                found.Add(input.ReadBytes());
        }

        return found;
    }

    private static ByteString Field(ByteString message, int number) => Fields(message, number).FirstOrDefault(ByteString.Empty);

    private async Task ReceiveAsync(HttpContext context)
    {
        var request = ByteString.CopyFrom((await ByteString.FromStreamAsync(context.Request.Body)).Span[5..]);
        Requests.Enqueue(request);
        context.Response.ContentType = "application/grpc";
        if (Token is not null && context.Request.Headers.Authorization != Token)
        {
            context.Response.Headers["grpc-status"] = "16";
            context.Response.Headers["grpc-message"] = context.Request.Headers.Authorization;
            return;
        }

        foreach (var resource in Fields(request, 1))
        {
            var attribute = Fields(Field(resource, 1), 1).Single(pair => Field(pair, 1).ToStringUtf8() == "service.name");
            foreach (var span in Fields(resource, 2).SelectMany(scope => Fields(scope, 2)))
            {
                string Id(int number) => Convert.ToHexStringLower(Field(span, number).Span);
                long Time(int number) => BitConverter.ToInt64(Field(span, number).Span);
                var service = Field(Field(attribute, 2), 1).ToStringUtf8();
                Spans.Enqueue(new(service, Field(span, 5).ToStringUtf8(), Id(1), Id(2), Id(4), Time(7), Time(8)));
            }
        }

        await context.Response.Body.WriteAsync(new byte[5]);
        context.Response.AppendTrailer("grpc-status", "0");
    }
}
