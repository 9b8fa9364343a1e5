// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;

namespace Raft.Server.Api.Lists;

/// <summary>Gives the parts of a list the form that its client has asked for, and writes them to the response.</summary>
internal abstract class ListWriter
{
    /// <summary>Whether the response states its length before the first part.</summary>
    public virtual bool NeedsLength => false;

    /// <summary>Whether <see cref="Convert"/> has work to do.</summary>
    public virtual bool Converts => false;

    /// <summary>Returns the memory that a part needs until the client has taken it, in bytes.</summary>
    public virtual long SizeOf(ListPart part) => part.Length;

    /// <summary>Returns the bytes to write for a filled part. It runs on the threads that read, and must be thread-safe.</summary>
    /// <param name="header">The header of the response if this is its first part.</param>
    public virtual ReadOnlyMemory<byte> Convert(ListPart part, ResponseHeader? header) => part.Bytes;

    /// <summary>Called once, when the first part is ready. Until then, an error can replace the response.</summary>
    /// <param name="bytes">The size of the pairs and the tail, if <see cref="NeedsLength"/> is true.</param>
    public virtual Task StartAsync(ResponseHeader header, long bytes) => Task.CompletedTask;

    /// <summary>Writes a part, which the caller disposes of at once. The task completes when the client has taken it.</summary>
    /// <param name="bytes">The result of <see cref="Convert"/>.</param>
    /// <param name="tail">Is given with the last part.</param>
    public abstract Task WriteAsync(ReadOnlyMemory<byte> bytes, RangeResponse? tail, CancellationToken aborted);

    /// <summary>Called if the list fails, before the call ends with the error. The client must not mistake the parts for a list.</summary>
    public virtual Task FailAsync() => Task.CompletedTask;
}

/// <summary>Lets a list be read without sending it.</summary>
internal sealed class DiscardingWriter : ListWriter
{
    public override Task WriteAsync(ReadOnlyMemory<byte> bytes, RangeResponse? tail, CancellationToken aborted) => Task.CompletedTask;
}
