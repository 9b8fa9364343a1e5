// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Backup;
using Raft.Node;
using Raft.Protocol;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Starting;
using Raft.Server.Settings;
using Raft.Storage;
using Format = Raft.Protocol.V1.RestoreStart.Types.Format;
using Part = Raft.Protocol.V1.InitializeFromRequest.PartOneofCase;

namespace Raft.Server.Api.Restoring;

/// <summary>
/// Implements Bootstrap/InitializeFrom. A new call cancels the previous one, so that a hung caller cannot block a retry.
/// </summary>
internal sealed class StreamedRestore(MemberHost host, ServerOptions options, ILogger<StreamedRestore> logger)
{
    private const int HashesMax = 8;

    private TaskCompletionSource? _superseded;

    public async Task<InitializeFromResponse> RunAsync(RestoreRequests requests, CancellationToken cancellationToken)
    {
        var stopping = host.Stopping;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stopping);
        var superseded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            var start = (await requests.TakeAsync(Part.Start, ended.Token)).Start;
            Validate(start);
            Interlocked.Exchange(ref _superseded, superseded)?.SetResult();
            var initializing = Task.Run(() => InitializeAsync(start, requests, ended.Token), ended.Token);
            if (await Task.WhenAny(initializing, superseded.Task) != initializing)
            {
                await ended.CancelAsync();
            }

            return await initializing;
        }
        catch (Exception error) when (BootstrapErrors.FromRestore(error) is { } status)
        {
            logger.RestoreFailed(status.Status.Detail);
            throw status;
        }
        catch (Exception) when (stopping.IsCancellationRequested)
        {
            throw RpcErrors.Create(NodeError.Stopped);
        }
        catch (Exception) when (superseded.Task.IsCompleted)
        {
            throw new RpcException(new Status(StatusCode.Aborted, "a later call has replaced this restore"));
        }
    }

    private static void Validate(RestoreStart start)
    {
        BootstrapErrors.CheckIds(start.ClusterId, start.MemberId);
        if (start.SnapshotHashes.Count > HashesMax)
        {
            throw BootstrapErrors.Invalid($"snapshot_hashes may have at most {HashesMax} elements");
        }

        if (!Enum.IsDefined(start.Format))
        {
            throw new SnapshotException(SnapshotProblem.VersionTooNew, $"The snapshot format {start.Format} requires a newer version.");
        }
    }

    private async Task<InitializeFromResponse> InitializeAsync(
        RestoreStart start, RestoreRequests requests, CancellationToken cancellationToken)
    {
        var response = new InitializeFromResponse();
        var identity = InitialIdentity.ForOnlyVoter(options, start.ClusterId, start.MemberId);
        await host.FormClusterAsync(
            identity,
            () =>
            {
                if (host.Identity is { } other)
                {
                    throw BootstrapErrors.OtherIdentity(other);
                }
            },
            async directory => response = await RestoreAsync(directory, identity, start, requests, cancellationToken),
            cancellationToken);
        using var view = host.Require().Store.OpenView();
        response.Revision = view.Revision;
        return response;
    }

    private async Task<InitializeFromResponse> RestoreAsync(
        string directory, MemberIdentity identity, RestoreStart start, RestoreRequests requests, CancellationToken cancellationToken)
    {
        CheckSpace(directory, start);
        if (start.Format == Format.Source)
        {
            StandbyImport.Check(start.Source, options);
        }

        using var state = start.Format != Format.Archive
            ? await RestoredState.FromEtcdSnapshotAsync(directory, requests, cancellationToken)
            : await RestoredState.FromArchiveAsync(directory, requests, cancellationToken);
        state.Verify(start.SnapshotHashes, cancellationToken);
        var target = start.Target ?? new ReplayTarget();
        while (start.Format == Format.Archive && await requests.TryTakeAsync(Part.Entries, cancellationToken) is { } request)
        {
            state.Replay(request.Entries.Entries, target);
        }

        if (start.Format == Format.Source)
        {
            await StandbyImport.CatchUpAsync(state, start.Source, requests, options, cancellationToken);
        }

        var access = await ReceiveAccessAsync(requests, cancellationToken);
        var end = (await requests.TakeAsync(Part.End, cancellationToken)).End;
        BootstrapErrors.CheckRevisionBump(end.RevisionBump);
        state.EnsureReached(target);
        if (access is not null)
        {
            state.ReplaceAccess(access);
        }

        var position = state.Position;
        var bump = end.Jumps ? RevisionJump.BumpOf(position, DateTimeOffset.UtcNow) : end.RevisionBump;
        var keepsStandby = end.KeepsStandby || start.Format == Format.Source;
        var history = InitialIdentity.BeginHistory(identity) with { Parent = end.Parent };
        await state.FormClusterAsync(InitialIdentity.GetMembers(identity), history, bump, end.RootUser, keepsStandby);
        logger.BackupRestored(position.Revision, position.LogIndex, bump);
        return new() { Restored = position };
    }

    private static async Task<AccessRecords?> ReceiveAccessAsync(RestoreRequests requests, CancellationToken cancellationToken)
    {
        using var encoded = new MemoryStream();
        while (await requests.TryTakeAsync(Part.Access, cancellationToken) is { } request)
        {
            request.Access.WriteTo(encoded);
        }

        try
        {
            return encoded.Length == 0 ? null : AccessRecords.Parser.ParseFrom(encoded.ToArray());
        }
        catch (InvalidProtocolBufferException error)
        {
            throw BootstrapErrors.Invalid($"the access records are invalid: {error.Message}");
        }
    }

    private static void CheckSpace(string directory, RestoreStart start)
    {
        var free = new DriveInfo(directory).AvailableFreeSpace;
        var needed = (Int128)start.SnapshotBytes * (start.Format == Format.Archive ? 1 : 2); // an import also stores the file itself
        if (needed > free)
        {
            throw new SnapshotException(
                SnapshotProblem.InsufficientSpace,
                $"The restore needs {needed} bytes, but the volume has only {free} bytes of free space. Use a larger volume.");
        }
    }
}
