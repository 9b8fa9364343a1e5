// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Text;

namespace Raft.Server.Connections;

/// <summary>
/// Decodes the host header of a request (<c>:authority</c> or <c>Host</c>). An invalid host is decoded as an empty string, as if the client
/// had omitted the header.
/// </summary>
/// <remarks>
/// Kestrel rejects requests for invalid hosts before any middleware runs, and this check cannot be disabled. This server does not use the
/// host to route requests, and etcd clients send values that are not valid host names: gRPC's C core joins the endpoints of a target with
/// encoded commas, clients on a Unix socket send the socket path, and etcdctl 3.4 sends a URL. The encoding is the only part of header
/// parsing that Kestrel lets an application replace.
/// <para>Tested by <c>AuthorityTests</c>.</para>
/// </remarks>
internal sealed class HostEncoding : Encoding
{
    /// <summary>Maximum length of a DNS name plus a port. Kestrel rejects requests for much longer hosts.</summary>
    private const int LengthMax = 253 + 6;

    private static readonly SearchValues<byte> NameBytes =
        SearchValues.Create("-.0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz"u8);

    private static readonly SearchValues<byte> AddressBytes = SearchValues.Create(".0123456789:ABCDEFabcdef"u8);

    private HostEncoding()
    {
    }

    /// <summary>
    /// Selects the encoding of a request header (see <c>KestrelServerOptions.RequestHeaderEncodingSelector</c>). Latin-1 accepts all bytes,
    /// as etcd does; with Kestrel's default, a byte that is not valid UTF-8 closes the connection.
    /// </summary>
    public static Func<string, Encoding?> Selector { get; } = new HostEncoding().Select;

    public override int GetCharCount(byte[] bytes, int index, int count) => IsHost(bytes.AsSpan(index, count)) ? count : 0;

    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex) =>
        IsHost(bytes.AsSpan(byteIndex, byteCount)) ? Latin1.GetChars(bytes, byteIndex, byteCount, chars, charIndex) : 0;

    public override int GetMaxCharCount(int byteCount) => byteCount;

    public override int GetByteCount(char[] chars, int index, int count) => Latin1.GetByteCount(chars, index, count);

    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
        Latin1.GetBytes(chars, charIndex, charCount, bytes, byteIndex);

    public override int GetMaxByteCount(int charCount) => charCount;

    /// <summary>Whether the value is a host name or IP address with an optional port, and is therefore accepted by Kestrel.</summary>
    private static bool IsHost(ReadOnlySpan<byte> value)
    {
        if (value.Length > LengthMax)
        {
            return false;
        }

        var name = value;
        var colon = value.LastIndexOf((byte)':');
        if (colon >= 0 && !value[colon..].Contains((byte)']'))
        {
            name = value[..colon];
            var port = value[(colon + 1)..];
            if (port.IsEmpty || port.ContainsAnyExceptInRange((byte)'0', (byte)'9'))
            {
                return false;
            }
        }

        return name is [(byte)'[', _, _, _, .., (byte)']']
            ? !name[1..^1].ContainsAnyExcept(AddressBytes)
            : !name.IsEmpty && !name.ContainsAnyExcept(NameBytes);
    }

    private Encoding Select(string header) => header is ":authority" or "Host" ? this : Latin1;
}
