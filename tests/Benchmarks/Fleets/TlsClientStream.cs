// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;

namespace Raft.Benchmarks.Fleets;

/// <summary>
/// A TLS connection with the handshake of etcd's Go client: X25519, and no resumption. SslStream cannot select the key exchange, and a
/// system's default can cost both sides several times as much. It does not verify the member, which the benchmark has started itself.
/// Only the asynchronous methods for memory are encrypted. One read and one write may run at a time.
/// </summary>
internal sealed class TlsClientStream : NetworkStream
{
    private readonly Lock _gate = new();
    private readonly byte[] _input = new byte[4096];
    private readonly nint _received = OpenSsl.NewBuffer(OpenSsl.BufferMethod()), _unsent = OpenSsl.NewBuffer(OpenSsl.BufferMethod());
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private nint _session;

    /// <param name="context">The result of <see cref="CreateContext"/>.</param>
    public TlsClientStream(Socket socket, nint context) : base(socket)
    {
        _session = OpenSsl.NewSession(context);
        OpenSsl.Attach(_session, _received, _unsent);
    }

    public Task Closed => _closed.Task;

    /// <summary>Loads the client's identity for all its connections. The context lives as long as the process.</summary>
    public static nint CreateContext(string certificateFile, string keyFile)
    {
        var context = OpenSsl.NewContext(OpenSsl.ClientMethod());
        var http2 = "\u0002h2"u8;
        return OpenSsl.UseCertificate(context, certificateFile, OpenSsl.PemFormat) == 1
            && OpenSsl.UseKey(context, keyFile, OpenSsl.PemFormat) == 1
            && OpenSsl.Configure(context, OpenSsl.SetGroupsList, 0, "X25519") == 1
            && OpenSsl.OfferProtocols(context, http2, http2.Length) == 0
                ? context
                : throw new InvalidOperationException($"OpenSSL rejects X25519, or the certificate {certificateFile}.");
    }

    public async Task ShakeHandsAsync(CancellationToken end)
    {
        while (true)
        {
            var isComplete = Run(OpenSsl.Connect) > 0;
            await SendAsync(end);
            if (isComplete)
                return;
            if (!await ReceiveAsync(end))
                throw new IOException("The member has closed the connection during the handshake.");
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
        {
            var length = Run(session => OpenSsl.Decrypt(session, buffer.Span, buffer.Length));
            if (length > 0 || !await ReceiveAsync(cancellationToken))
                return length;
        }

        return 0;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Run(session => OpenSsl.Encrypt(session, buffer.Span, buffer.Length));
        return SendAsync(cancellationToken);
    }

    protected override void Dispose(bool disposing)
    {
        lock (_gate)
            OpenSsl.FreeSession(Interlocked.Exchange(ref _session, 0));
        _closed.TrySetResult();
        base.Dispose(disposing);
    }

    private ValueTask SendAsync(CancellationToken end) => base.WriteAsync(
        Use(_ =>
        {
            var bytes = new byte[OpenSsl.CountBytes(_unsent)];
            return bytes.AsMemory(0, Math.Max(0, OpenSsl.Take(_unsent, bytes, bytes.Length)));
        }),
        end);

    private async ValueTask<bool> ReceiveAsync(CancellationToken end)
    {
        var length = await base.ReadAsync(_input, end);
        return length > 0 && Use(_ => OpenSsl.Append(_received, _input, length)) == length;
    }

    /// <summary>Returns the result of a step of the protocol, or 0 if that step needs more input.</summary>
    private int Run(Func<nint, int> step) => Use(session =>
    {
        OpenSsl.ClearErrors();
        var result = step(session);
        return result > 0 ? result
            : OpenSsl.GetError(session, result) == OpenSsl.WantsToRead ? 0
            : throw new IOException("The TLS connection has ended.");
    });

    private T Use<T>(Func<nint, T> call)
    {
        lock (_gate)
            return _session == 0 ? throw new IOException("The connection is closed.") : call(_session);
    }
}
