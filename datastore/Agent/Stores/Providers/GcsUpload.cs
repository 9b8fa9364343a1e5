// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipelines;
using System.Net;
using Google;
using Google.Apis.Storage.v1;
using Google.Apis.Upload;
using Raft.Agent.Stores.Transfers;
using Raft.Protocol;

namespace Raft.Agent.Stores.Providers;

/// <summary>
/// Feeds the parts of an object through a bounded pipe to the library's uploader, which reads from a stream. After a failure, the uploader
/// resumes with the chunk that it holds, and the pipe continues where it stopped.
/// </summary>
internal sealed class GcsUpload : IMultipartUpload
{
    private const int BlockBytes = 64 * 1024;

    private readonly Pipe _pipe = new();
    private readonly ObjectsResource.InsertMediaUpload _uploader;
    private (Task<IUploadProgress> Result, CancellationTokenSource Stop)? _attempt;
    private Task _flush = Task.CompletedTask;
    private long _written;
    private uint _checksum;

    public GcsUpload(Func<Stream, ObjectsResource.InsertMediaUpload> createUploader) =>
        _uploader = createUploader(new Content(_pipe.Reader.AsStream()));

    public async Task PutPartAsync(PartPosition part, UploadBody body, CancellationToken cancellationToken)
    {
        var (result, stop) = _attempt ??= Resume();
        await using var stopping = cancellationToken.Register(stop.Cancel);
        await using var source = body.OpenRead();
        source.Position = _written - part.Offset;
        while (source.Position < source.Length)
        {
            if (await Task.WhenAny(result, _flush) == result)
                await EndAttemptAsync(result); // throws, because the upload cannot succeed before the last part
            var block = _pipe.Writer.GetMemory(BlockBytes);
            var count = await source.ReadAsync(block, CancellationToken.None);
            (_checksum, _written) = (Crc32C.Append(_checksum, block.Span[..count]), _written + count);
            _pipe.Writer.Advance(count);
            _flush = _pipe.Writer.FlushAsync(CancellationToken.None).AsTask();
        }

        if (part.IsLast)
        {
            await _pipe.Writer.CompleteAsync();
            await EndAttemptAsync(result);
        }
    }

    /// <summary>The last part has already completed the upload.</summary>
    public Task CommitAsync(CancellationToken cancellationToken) => _uploader.ResponseBody?.Crc32c == GcsProvider.FormatChecksum(_checksum)
        ? Task.CompletedTask
        : throw new ObjectStoreException(StoreFailure.Unavailable, "the stored object has a different checksum");

    /// <summary>Fails the uploader's next read, so that it never completes the object. The session then expires.</summary>
    public async Task AbortAsync(CancellationToken cancellationToken)
    {
        await _pipe.Writer.CompleteAsync(new IOException("the upload was aborted"));
        if (_attempt is var (result, stop))
        {
            await stop.CancelAsync();
            await ((Task)result).WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private (Task<IUploadProgress>, CancellationTokenSource) Resume()
    {
        var stop = new CancellationTokenSource();
        return (_uploader.ResumeAsync(stop.Token), stop);
    }

    private async Task EndAttemptAsync(Task<IUploadProgress> result)
    {
        _attempt = null;
        var progress = await result;
        if (progress is { BytesSent: > 0, Exception: GoogleApiException error }
            && (error.HttpStatusCode is HttpStatusCode.NotFound or HttpStatusCode.Gone || GcsProvider.IsChecksumMismatch(error)))
            throw new ObjectStoreException(StoreFailure.Unavailable, $"the store discarded the upload: {error.Message}", error);
        progress.ThrowOnFailure();
    }

    /// <summary>Ignores cancellation, so that a timeout cannot leave the uploader with a half-filled chunk.</summary>
    private sealed class Content(Stream pipe) : SequentialStream
    {
        public override bool CanRead => true;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            pipe.ReadAsync(buffer, CancellationToken.None);
    }
}
