// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Stores.Transfers;

/// <summary>Reads one version of an object. After an interruption, it requests the remaining bytes.</summary>
internal sealed class DownloadStream(IStoreProvider provider, StoreRequests requests, string key, ObjectDownload first) : SequentialStream
{
    private readonly string? _version = first.Version;

    private Stream? _content = first.Content;
    private long _position;

    public override bool CanRead => true;

    public override long Length { get; } = first.Bytes;

    public override long Position => _position;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        buffer = buffer[..(int)Math.Min(buffer.Length, Length - _position)];
        return buffer.IsEmpty ? 0 : await requests.GetAsync("read", key, token => ReadOnceAsync(buffer, token), cancellationToken);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            Disconnect();
        base.Dispose(disposing);
    }

    private async Task<int> ReadOnceAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        try
        {
            if (_content is null)
            {
                (_content, var remaining, var version) = await provider.GetAsync(key, _position, cancellationToken);
                if (version != _version)
                    throw new ObjectStoreException(StoreFailure.Unavailable, "the object was replaced during the download");
                if (remaining != Length - _position)
                    throw new ObjectStoreException(StoreFailure.Unavailable, "the store did not return the requested range");
            }

            var count = await _content.ReadAsync(buffer, cancellationToken);
            _position += count;
            return count > 0 ? count : throw new EndOfStreamException($"the response ended after {_position} of {Length} bytes");
        }
        catch
        {
            Disconnect();
            throw;
        }
    }

    private void Disconnect()
    {
        try
        {
            _content?.Dispose();
        }
        catch (Exception exception) when (provider.Classify(exception) is not null)
        {
            // The AWS SDK compares the ETag on disposal. Its exception would replace the reader's more specific error.
        }

        _content = null;
    }
}
