// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;
using Raft.Server.Authentication;
using Raft.Server.Calls;
using Raft.Server.Dispatch;
using Raft.Server.Lifecycle;
using Raft.Server.Limits;
using Raft.Server.Limits.Watches;
using Raft.Server.Rpc;
using Raft.Serving.Watching;

namespace Raft.Server.Watching;

/// <summary>Decides which watchers a stream may create, and cancels those that a <see cref="DeclaredUser"/> may no longer have.</summary>
internal sealed class WatchAccess(
    RunningMember member, CallerAuthenticator callers, WatchScheduler scheduler, CallAudit audit, HttpContext context)
{
    private readonly TaskCompletionSource _isDeclared = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The watchers of which events were withheld, until their cancellation is sent.</summary>
    private readonly HashSet<long> _withheld = [];

    private volatile DeclaredUser? _user;
    private AuthState? _checked;

    /// <summary>Returns the reason for rejecting a watcher, or null if the watcher is allowed.</summary>
    public async ValueTask<string?> GetRejectionAsync(WatchCreateRequest request, WatchAccounting accounting)
    {
        var range = WatchedRange.Create(request.Key, request.RangeEnd);
        try
        {
            var identity = await callers.AuthenticateAsync(member, context);
            var auth = member.Node.Store.Auth;
            RpcErrors.ThrowIfError(auth.CheckRead(identity, range.First, range.RangeEnd));
            if ((_user ??= DeclaredUser.Find(auth, identity?.User, context)) is not null)
                _isDeclared.TrySetResult();
            var isAdmitted = await accounting.AdmitWatchAsync(request.Key);
            audit.AddWatch(context, request, isAdmitted ? Status.DefaultSuccess : LimitErrors.TooManyCalls);
            return isAdmitted ? null : LimitErrors.TooManyCalls.Detail;
        }
        catch (RpcException rejection)
        {
            audit.AddWatch(context, request, rejection.Status);
            return Describe(rejection);
        }
    }

    /// <summary>Calls back whenever <see cref="EndRevokedAsync"/> may have work, so that idle watchers end too.</summary>
    public async Task AnnounceChangesAsync(Action wake, CancellationToken cancellation)
    {
        await _isDeclared.Task.WaitAsync(cancellation);
        while (true)
        {
            var next = member.Node.Store.NextAuthChange;
            wake();
            await next.WaitAsync(cancellation);
        }
    }

    /// <summary>Cancels the watchers whose permission has been removed.</summary>
    /// <exception cref="RpcException">The whole stream must end.</exception>
    public ValueTask EndRevokedAsync(WatchChannel stream)
    {
        if (_user is not { } user || member.Node.Store.Auth is var auth && auth == _checked)
            return ValueTask.CompletedTask;
        _checked = auth;
        user.ThrowIfLoggedOut(auth);
        return CancelDeniedAsync(stream, user, auth);
    }

    /// <summary>Whether a dequeued message may be sent. It can hold events that are newer than the removal of the permission.</summary>
    /// <exception cref="RpcException">The whole stream must end.</exception>
    public async ValueTask<bool> PermitsAsync(WatchChannel stream, WatchMessage message)
    {
        await EndRevokedAsync(stream);
        if (_user is not { } user || _checked is not { } auth)
            return true;
        if (message.IsCanceled)
            _withheld.Remove(message.WatchId);

        // A progress notification would make the client resume after the withheld events.
        if (message.Range is not { } range)
            return message.IsCanceled || message.IsCreated || _withheld.Count == 0;

        // The watcher may have been created while the permission was being removed.
        if (!user.CanRead(auth, range) && _withheld.Add(message.WatchId))
            await CancelDeniedAsync(stream, user, auth);
        return !_withheld.Contains(message.WatchId);
    }

    /// <summary>Formats a reason as etcd does.</summary>
    private static string Describe(RpcException rejection) => $"rpc error: code = {rejection.StatusCode} desc = {rejection.Status.Detail}";

    private ValueTask CancelDeniedAsync(WatchChannel stream, DeclaredUser user, AuthState auth) => scheduler.CallHubAsync(
        () => stream.CancelWhere(range => !user.CanRead(auth, range), Describe(RpcErrors.Create(AuthError.PermissionDenied))));
}
