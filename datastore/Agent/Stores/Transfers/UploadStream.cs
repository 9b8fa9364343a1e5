// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Stores.Transfers;

/// <summary>
/// Divides an object into parts. The writer fills one buffer while the other one is in flight. An object that fits into one part is sent
/// with a single request.
/// </summary>
internal sealed class UploadStream : SequentialStream
{
    private readonly IStoreProvider _provider;
    private readonly StoreRequests _requests;
    private readonly string _key;
    private readonly CancellationToken _aborted;

    private byte[] _buffer;
    private byte[]? _bufferInFlight;
    private int _buffered;
    private int _parts;
    private long _bytes;
    private IMultipartUpload? _upload;
    private Task _inFlight = Task.CompletedTask;

    private UploadStream(IStoreProvider provider, StoreRequests requests, string key, int partBytes, CancellationToken aborted)
    {
        (_provider, _requests, _key, _aborted) = (provider, requests, key, aborted);
        _buffer = GC.AllocateUninitializedArray<byte>(partBytes);
    }

    public override bool CanWrite => true;

    public static async Task<long> RunAsync(
        IStoreProvider provider, StoreRequests requests, string key, int partBytes, Func<Stream, Task> write,
        CancellationToken cancellationToken)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var stream = new UploadStream(provider, requests, key, partBytes, abort.Token);
        try
        {
            await write(stream);
            await stream.CommitAsync();
            return stream._bytes;
        }
        catch
        {
            await abort.CancelAsync();
            await stream._inFlight.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stream._upload is { } upload)
                await requests.TryAbortAsync(key, upload);
            throw;
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
        {
            // A full buffer is sent only when more data follows, so that the last part is never empty.
            if (_buffered == _buffer.Length)
            {
                await _inFlight.WaitAsync(cancellationToken);
                StartPart(isLast: false);
            }

            var count = Math.Min(buffer.Length, _buffer.Length - _buffered);
            buffer[..count].CopyTo(_buffer.AsMemory(_buffered));
            buffer = buffer[count..];
            _buffered += count;
            _bytes += count;
        }
    }

    private async Task CommitAsync()
    {
        if (_parts == 0)
        {
            await _requests.WriteAsync(
                _key, _buffer.AsMemory(0, _buffered), (body, token) => _provider.PutAsync(_key, body, overwrite: true, token), _aborted);
            return;
        }

        await _inFlight;
        StartPart(isLast: true);
        await _inFlight;
        await _requests.CommitAsync(_key, _upload!, _aborted);
    }

    private void StartPart(bool isLast)
    {
        var part = new PartPosition(++_parts, _bytes - _buffered, isLast);
        var content = _buffer.AsMemory(0, _buffered);
        (_buffer, _bufferInFlight) = (_bufferInFlight ?? GC.AllocateUninitializedArray<byte>(_buffer.Length), _buffer);
        _buffered = 0;

        // Providers compute checksums before their first await, so use Task.Run to avoid blocking the writer.
        _inFlight = Task.Run(() => SendPartAsync(part, content), _aborted);
    }

    private async Task SendPartAsync(PartPosition part, ReadOnlyMemory<byte> content)
    {
        var upload = _upload ??= await _requests.GetAsync("write", _key, token => _provider.StartUploadAsync(_key, token), _aborted);
        await _requests.WriteAsync(_key, content, (body, token) => upload.PutPartAsync(part, body, token), _aborted);
    }
}
