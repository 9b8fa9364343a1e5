// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Server.Connections;
using Raft.Server.Settings;

namespace Raft.Server.Tests.Connections;

/// <summary>Verifies that clients on the same machine can use a Unix socket, as with etcd.</summary>
public sealed class UnixSocketTests
{
    [Fact]
    public async Task Replaces_a_stale_Unix_socket_after_a_crash()
    {
        var folder = Directory.CreateTempSubdirectory("raft-server-tests-");
        try
        {
            var path = Path.Combine(folder.FullName, "client.sock");
            string[] arguments =
            [
                $"--data-dir={folder.FullName}/data", $"--listen-client-urls=unix://{path}",
                $"--listen-peer-urls=http://127.0.0.1:{FreePort.Take()}",
            ];
            await using (var killed = ChildProcess.Start(ServerProgram.Raft.Path, arguments))
            {
                await PutAsync(killed, path);
                await killed.KillAsync();
            }

            Assert.True(File.Exists(path));
            await using var server = ChildProcess.Start(ServerProgram.Raft.Path, arguments);
            await PutAsync(server, path);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public void Does_not_delete_a_file_that_is_not_a_socket()
    {
        var path = Path.GetTempFileName();
        try
        {
            var (options, _) = OptionsReader.Read([$"--listen-client-urls=unix://{path}"], static _ => null, TextWriter.Null);

            var error = Assert.Throws<CannotStartException>(() => ListenCheck.Ensure(options!));

            Assert.Contains("is not a socket", error.Message, StringComparison.Ordinal);
            Assert.True(File.Exists(path));
        }
        finally
        {
            File.Delete(path);
        }
    }

    private static async Task PutAsync(ChildProcess server, string path)
    {
        using var handler = new SocketsHttpHandler
        {
            ConnectCallback = async (_, cancellation) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        using var channel = GrpcChannel.ForAddress("http://localhost", new() { HttpHandler = handler });
        var kv = new KV.KVClient(channel);
        using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var deadline = DateTime.UtcNow.AddSeconds(60); ; await pause.WaitForNextTickAsync())
        {
            try
            {
                await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8("key") }, deadline: deadline);
                return;
            }
            catch (RpcException error) when (error.StatusCode == StatusCode.Unavailable && DateTime.UtcNow < deadline && !server.HasExited)
            {
                // The server is not listening yet.
            }
        }
    }
}
