// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Raft.Server.Settings;

namespace Raft.Server.Connections;

/// <summary>
/// Checks that the listen URLs can be bound, before anything on disk is modified. Kestrel does not bind them until later in startup, and
/// its errors do not identify the flag that caused the failure.
/// </summary>
internal static class ListenCheck
{
    /// <exception cref="CannotStartException">The process cannot listen on one of the URLs.</exception>
    public static void Ensure(ServerOptions options)
    {
        foreach (var (setting, url) in options.ListenClientUrls.Select(url => ("client", url))
            .Concat(options.ListenClientHttpUrls.Select(url => ("client-http", url)))
            .Concat(options.ListenPeerUrls.Select(url => ("peer", url)))
            .Concat(options.ListenMetricsUrls.Select(url => ("metrics", url))))
        {
            try
            {
                DeleteUnusedSocket(url);

                // Do not listen, because a client that connected meanwhile would be reset.
                SocketTransportOptions.CreateDefaultBoundListenSocket(url.ListenEndPoint).Dispose();
            }
            catch (SocketException error)
            {
                throw new CannotStartException($"--listen-{setting}-urls: cannot listen on {url.OriginalString}: {Explain(error)}");
            }
        }
    }

    /// <summary>Deletes a stale Unix socket file, such as one left behind by a killed process.</summary>
    private static void DeleteUnusedSocket(Uri url)
    {
        if (!url.IsUnixSocket || !File.Exists(url.LocalPath))
        {
            return;
        }

        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(url.ListenEndPoint);
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.ConnectionRefused)
        {
            if (!IsSocket(url.LocalPath))
            {
                throw new SocketException((int)SocketError.NotSocket);
            }

            File.Delete(url.LocalPath);
        }
    }

    /// <summary>Whether a file is a socket. .NET does not expose the file type, but opening a socket fails with ENXIO.</summary>
    private static bool IsSocket(string path)
    {
        const int NoSuchDeviceOrAddress = 6;
        try
        {
            File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite).Dispose();
            return false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error.HResult == NoSuchDeviceOrAddress;
        }
    }

    extension(Uri url)
    {
        /// <summary>Whether the URL names a Unix socket, such as unix:///run/raft.sock.</summary>
        public bool IsUnixSocket => url.Scheme == "unix";

        /// <summary>
        /// The IP address to listen on, or null for localhost. As in etcd, <c>0.0.0.0</c> and <c>[::]</c> both cover IPv4 and, if the
        /// machine has it, IPv6.
        /// </summary>
        public IPAddress? ListenAddress => !IPAddress.TryParse(url.Host.Trim('[', ']'), out var address) ? null
            : !address.Equals(IPAddress.IPv6Any) && !address.Equals(IPAddress.Any) ? address
            : Socket.OSSupportsIPv6 ? IPAddress.IPv6Any
            : IPAddress.Any;

        /// <summary>For localhost, this is its IPv4 address.</summary>
        public EndPoint ListenEndPoint => url.IsUnixSocket
            ? new UnixDomainSocketEndPoint(url.LocalPath)
            : new IPEndPoint(url.ListenAddress ?? IPAddress.Loopback, url.Port);
    }

    private static string Explain(SocketException error) => error.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse => "another process is already using it",
        SocketError.AddressNotAvailable => "no network interface on this machine has that address",
        SocketError.AccessDenied => "ports below 1024 require the CAP_NET_BIND_SERVICE capability",
        SocketError.NotSocket => "the file exists and is not a socket",
        _ => error.Message,
    };
}
