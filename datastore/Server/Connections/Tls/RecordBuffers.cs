// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Raft.Server.Connections.Tls;

/// <summary>OpenSSL keeps two buffers of 17 KiB for each connection, although most connections are idle.</summary>
/// <remarks>Tested by <c>RecordBuffersTests</c>.</remarks>
internal static class RecordBuffers
{
    private const int SetMode = 33; // SSL_CTRL_MODE in ssl.h
    private const long ReleaseBuffers = 0x10; // SSL_MODE_RELEASE_BUFFERS
    private const int BufferBytes = 17 * 1024;

    private static readonly long Version = OperatingSystem.IsLinux() ? SafeEvpPKeyHandle.OpenSslVersion : 0;

    /// <summary>.NET has no option for the mode, and does not expose OpenSSL's object. Null if that is not one of OpenSSL 3.</summary>
    private static readonly FieldInfo? Connection = Version >> 28 == 3
        ? typeof(SslStream).GetField("_securityContext", BindingFlags.Instance | BindingFlags.NonPublic)
        : null;

    /// <summary>The size of the buffers that an idle connection keeps despite <see cref="TryReleaseWhenIdle"/>.</summary>
    public static int KeptBytes => GetKeptBytes(Version, canSetMode: Connection is not null);

    /// <summary>From 3.2 on, a mode that is set after the handshake reaches only the reading side, although the call succeeds.</summary>
    /// <param name="version">OpenSSL's version number, such as 0x30500000 for 3.5.</param>
    public static int GetKeptBytes(long version, bool canSetMode) => BufferBytes * (!canSetMode ? 2 : version >= 0x30200000 ? 1 : 0);

    /// <summary>Lets OpenSSL free each buffer when it is empty. Call this after the handshake, before the stream is used.</summary>
    /// <returns>False if the platform does not permit that.</returns>
    public static bool TryReleaseWhenIdle(SslStream stream) =>
        Connection?.GetValue(stream) is SafeHandle ssl && ssl.GetType().Name == "SafeSslHandle"
        && (Control(ssl, SetMode, ReleaseBuffers, 0) & ReleaseBuffers) != 0;

    [DllImport("libssl.so.3", EntryPoint = "SSL_ctrl")]
    private static extern long Control(SafeHandle ssl, int command, long number, nint pointer);
}
