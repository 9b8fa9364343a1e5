// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.Benchmarks.Fleets;

/// <summary>The functions of OpenSSL 3 that <see cref="TlsClientStream"/> needs.</summary>
internal static partial class OpenSsl
{
    public const int PemFormat = 1, WantsToRead = 2, SetGroupsList = 92;

    private const string Ssl = "libssl.so.3", Crypto = "libcrypto.so.3";

    [LibraryImport(Ssl, EntryPoint = "TLS_client_method")]
    public static partial nint ClientMethod();

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_new")]
    public static partial nint NewContext(nint method);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_use_certificate_file", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int UseCertificate(nint context, string file, int format);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_use_PrivateKey_file", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int UseKey(nint context, string file, int format);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_ctrl", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint Configure(nint context, int setting, nint number, string text);

    /// <returns>0 on success, unlike the other settings.</returns>
    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_set_alpn_protos")]
    public static partial int OfferProtocols(nint context, ReadOnlySpan<byte> protocols, int length);

    [LibraryImport(Ssl, EntryPoint = "SSL_new")]
    public static partial nint NewSession(nint context);

    /// <summary>The session takes ownership of both buffers.</summary>
    [LibraryImport(Ssl, EntryPoint = "SSL_set_bio")]
    public static partial void Attach(nint session, nint received, nint unsent);

    [LibraryImport(Ssl, EntryPoint = "SSL_connect")]
    public static partial int Connect(nint session);

    [LibraryImport(Ssl, EntryPoint = "SSL_read")]
    public static partial int Decrypt(nint session, Span<byte> bytes, int length);

    [LibraryImport(Ssl, EntryPoint = "SSL_write")]
    public static partial int Encrypt(nint session, ReadOnlySpan<byte> bytes, int length);

    [LibraryImport(Ssl, EntryPoint = "SSL_get_error")]
    public static partial int GetError(nint session, int result);

    [LibraryImport(Ssl, EntryPoint = "SSL_free")]
    public static partial void FreeSession(nint session);

    [LibraryImport(Crypto, EntryPoint = "ERR_clear_error")]
    public static partial void ClearErrors();

    [LibraryImport(Crypto, EntryPoint = "BIO_s_mem")]
    public static partial nint BufferMethod();

    [LibraryImport(Crypto, EntryPoint = "BIO_new")]
    public static partial nint NewBuffer(nint method);

    [LibraryImport(Crypto, EntryPoint = "BIO_ctrl_pending")]
    public static partial nint CountBytes(nint buffer);

    [LibraryImport(Crypto, EntryPoint = "BIO_read")]
    public static partial int Take(nint buffer, Span<byte> bytes, int length);

    [LibraryImport(Crypto, EntryPoint = "BIO_write")]
    public static partial int Append(nint buffer, ReadOnlySpan<byte> bytes, int length);
}
