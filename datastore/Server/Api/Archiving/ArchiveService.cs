// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Raft.Backup;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Limits;
using Raft.Server.Settings;

namespace Raft.Server.Api.Archiving;

/// <summary>Implements raft.v1.Archive. Its calls start once this member has applied all acknowledged writes.</summary>
internal sealed class ArchiveService(
    MemberHost host, ServerOptions options, CallerAuthenticator callers, LimitTable limits, SilentConnections silent, TimeProvider time)
    : Archive.ArchiveBase
{
    /// <summary>The minimum transfer rate. A snapshot may take one hour, plus the time that its transfer takes at this rate.</summary>
    private const long SnapshotBytesPerSecondMin = 1 << 20;

    private static readonly Status TooManyCalls = new(
        StatusCode.ResourceExhausted, "raftserver: too many backup calls are in progress; retry later or use another member");

    private readonly Slots _snapshots = new(limits.BackupSnapshots, silent, TooManyCalls);
    private readonly Slots _hashes = new(limits.BackupHashes, silent, TooManyCalls);
    private readonly Slots _feeds = new(limits.LogStreams, silent, TooManyCalls);

    public override Task Snapshot(
        ArchiveSnapshotRequest request, IServerStreamWriter<ArchiveSnapshotResponse> responseStream, ServerCallContext context) =>
        RunAsync(_snapshots, context, async call =>
        {
            var (files, view) = await call.Member.Node.TakeSnapshotAsync();
            using (view)
            {
                using (files)
                {
                    await files.VerifyAsync();
                    await SendSnapshotAsync(call, files, view.GetPosition(), responseStream);
                }

                await call.SendAsync(responseStream, new() { Hashes = await call.HashAsync(view.HashState) });
            }
        });

    public override async Task<PositionResponse> Position(PositionRequest request, ServerCallContext context)
    {
        var response = new PositionResponse { MemberName = options.Name };
        await RunAsync(request.Hash ? _hashes : null, context, async call =>
        {
            using var view = call.Member.Store.OpenView();
            var status = call.Member.Node.Status.Consensus;
            response.ClusterId = call.Member.Identity.ClusterId;
            response.MemberId = call.Member.Identity.MemberId;
            response.Directories.Add(call.Member.Directories);
            response.History = call.Member.History;
            response.Applied = view.GetPosition();
            response.FirstIndex = status.LastDiscarded.Next.Value;
            response.FirstIndexInMemory = status.Base.Index.Next.Value;
            response.CommitIndex = Math.Max(status.Commit.Value, response.Applied.LogIndex); // the status can be older than the view
            response.Hashes = request.Hash ? await HashAsync(call, view, request.Revision) : null;
        });
        return response;
    }

    public override Task Follow(FollowRequest request, IServerStreamWriter<FollowResponse> responseStream, ServerCallContext context) =>
        RunAsync(_feeds, context, async call =>
        {
            await callers.KeepLoginAsync(call.Member, context);
            var feed = new LogFeed(call, responseStream, () => callers.RequireRootAsync(call.Member, context), time);
            await feed.RunAsync(new LogIndex(request.StartIndex));
        });

    public override Task<AccessRecords> ReadAccess(ReadAccessRequest request, ServerCallContext context)
    {
        using var view = host.Require().Store.OpenView();
        return Task.FromResult(view.ReadAccess());
    }

    private static Task<StateHashes> HashAsync(ArchiveCall call, StoreView view, long revision) =>
        revision <= 0 ? call.HashAsync(view.HashState)
        : revision < view.CompactedRevision ? throw RpcErrors.Create(StoreError.Compacted)
        : revision > view.Revision ? throw RpcErrors.Create(StoreError.FutureRevision)
        : call.HashAsync(read => view.HashBetween(view.CompactedRevision, revision, read));

    private async Task SendSnapshotAsync(
        ArchiveCall call, IStateSnapshot files, StatePosition position, IServerStreamWriter<ArchiveSnapshotResponse> responses)
    {
        var description = new SnapshotDescription
        {
            ClusterId = call.Member.Identity.ClusterId,
            MemberId = call.Member.Identity.MemberId,
            MemberName = options.Name,
            SoftwareVersion = ProductVersion.Own,
            Position = position,
            SizeBytes = SnapshotWriter.ArchiveBytes(files) + SHA256.HashSizeInBytes,
            Directories = { call.Member.Directories },
            History = call.Member.History,
        };
        call.ExpireAfter(TimeSpan.FromHours(1) + TimeSpan.FromSeconds(description.SizeBytes / SnapshotBytesPerSecondMin));
        await call.SendAsync(responses, new() { Description = description });
        await SnapshotWriter.WriteAsync(files, async (chunk, _) =>
        {
            await call.SendAsync(responses, new() { Chunk = UnsafeByteOperations.UnsafeWrap(chunk) });
            await call.PauseAfterSendingAsync(chunk.Length);
        });
    }

    /// <summary>Serves a call if it gets one of the slots.</summary>
    private async Task RunAsync(Slots? slots, ServerCallContext context, Func<ArchiveCall, Task> serveAsync)
    {
        var stopping = host.GetStop(Call.Of(context).Policy);
        using var call = new ArchiveCall(host.Require(), time, context.CancellationToken, stopping, host.Stopped);
        var caller = Call.Of(context).Caller;
        using var slot = slots is null ? null : await slots.TakeAsync(caller);
        try
        {
            await serveAsync(call);
        }
        catch (Exception) when (stopping.IsCancellationRequested)
        {
            throw RpcErrors.Create(NodeError.Stopped);
        }
        catch (Exception) when (call.HasTimedOut)
        {
            throw new RpcException(new Status(StatusCode.DeadlineExceeded, "raftserver: the client is reading the stream too slowly"));
        }
    }
}
