// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Agent.Layout;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.Restoring;

/// <summary>A single <c>InitializeFrom</c> call. The member stays uninitialized unless <see cref="CompleteAsync"/> is called.</summary>
/// <param name="identity">The IDs of the new cluster and its first member.</param>
/// <param name="objectName">The name of the snapshot, for error messages.</param>
internal sealed class RestoreCall(
    Bootstrap.BootstrapClient member, (ulong Cluster, ulong Member) identity, RestoreEnd end, string objectName, Action<AgentStatus> report,
    CancellationToken cancellationToken)
    : IRestoreAttempt
{
    private const int MessageBytesMax = 512 * 1024;

    private readonly AsyncClientStreamingCall<InitializeFromRequest, InitializeFromResponse> _call =
        member.InitializeFrom(cancellationToken: cancellationToken);

    private RestoreProgress _progress = new(0, 0, 0);

    /// <summary>The encoded users, roles and quotas that replace the restored ones, or null.</summary>
    public byte[]? Access { get; init; }

    public Task SendSnapshotAsync(RestoreStart start, Stream snapshot) =>
        SendSnapshotAsync(start, snapshot.ReadChunksAsync(cancellationToken));

    public async Task SendSnapshotAsync(RestoreStart start, IAsyncEnumerable<ReadOnlyMemory<byte>> snapshot)
    {
        (start.ClusterId, start.MemberId) = identity;
        await SendAsync(new() { Start = start });
        await foreach (var chunk in snapshot)
        {
            await SendAsync(new() { Snapshot = UnsafeByteOperations.UnsafeWrap(chunk) });
            Report(_progress with { Bytes = _progress.Bytes + chunk.Length, TotalBytes = start.SnapshotBytes });
        }
    }

    public async Task SendEntriesAsync(IReadOnlyList<RaftEntry> entries)
    {
        for (var next = 0; next < entries.Count;)
        {
            var bytes = entries[next].CalculateSize();
            var message = new LogEntries { Entries = { entries[next++] } };
            while (next < entries.Count && (bytes += entries[next].CalculateSize()) <= MessageBytesMax)
                message.Entries.Add(entries[next++]);
            await SendAsync(new() { Entries = message });
        }

        Report(_progress with { Entries = _progress.Entries + entries.Count });
    }

    public Task SendChangesAsync(SourceChanges changes) => SendAsync(new() { Changes = changes });

    public async Task<InitializeFromResponse> CompleteAsync()
    {
        foreach (var chunk in Access?.Chunk(MessageBytesMax) ?? [])
            await SendAsync(new() { Access = UnsafeByteOperations.UnsafeWrap(chunk) });

        await SendAsync(new() { End = end });
        await _call.RequestStream.CompleteAsync();
        return await ReceiveAsync();
    }

    public void Dispose() => _call.Dispose();

    private async Task SendAsync(InitializeFromRequest request)
    {
        try
        {
            await _call.RequestStream.WriteAsync(request, CancellationToken.None);
        }
        catch (Exception error) when (error is RpcException or IOException or InvalidOperationException)
        {
            // The member has ended the call, and only the response contains the reason.
            await ReceiveAsync();
        }
    }

    private async Task<InitializeFromResponse> ReceiveAsync()
    {
        try
        {
            return await _call.ResponseAsync;
        }
        catch (RpcException error) when (GetReason(error.StatusCode) is { } reason)
        {
            throw new AgentException(reason, $"Cannot restore {objectName}: {error.Status.Detail}", error);
        }
    }

    private void Report(RestoreProgress progress)
    {
        _progress = progress;
        report(new AgentStatus { Restore = progress });
    }

    private static AgentFailureReason? GetReason(StatusCode code) => code switch
    {
        StatusCode.DataLoss => AgentFailureReason.BackupDamaged,
        StatusCode.Unimplemented => AgentFailureReason.VersionTooNew,
        StatusCode.ResourceExhausted => AgentFailureReason.InsufficientSpace,
        StatusCode.OutOfRange => AgentFailureReason.TargetUnreachable,
        _ => null,
    };
}
