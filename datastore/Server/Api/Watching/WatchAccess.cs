// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Calls.Admission.Watches;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Reports;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Limits;
using Raft.Serving.Watching;

namespace Raft.Server.Api.Watching;

/// <summary>Decides which watchers a stream may create, and cancels those that its caller may no longer have.</summary>
internal sealed class WatchAccess(
    RunningMember member, CallerAuthenticator callers, WatchScheduler scheduler, CallAudit audit, HttpContext context)
{
    /// <summary>The watchers of which events were withheld, until their cancellation is sent.</summary>
    private readonly HashSet<long> _withheld = [];

    /// <summary>Null until the first watcher has been permitted.</summary>
    private volatile LastingLogin? _login;

    /// <summary>The state against which the open watchers were last checked.</summary>
    private volatile AuthState? _checked;

    /// <summary>The caller's identity in that state.</summary>
    private AuthIdentity? _identity;

    /// <summary>Returns the reason for rejecting a watcher, or null if the watcher is allowed.</summary>
    public async ValueTask<string?> GetRejectionAsync(WatchCreateRequest request, WatchAccounting accounting)
    {
        var range = WatchedRange.Create(request.Key, request.RangeEnd);
        try
        {
            var identity = await callers.AuthenticateAsync(member, context);
            var auth = member.Store.Auth;
            RpcErrors.ThrowIfError(auth.CheckRead(identity, range.First, range.RangeEnd));
            _login ??= callers.CreateLastingLogin(member, identity, auth, context);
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

    /// <summary>Whether <see cref="EndRevokedAsync"/> may have work. Thread-safe.</summary>
    public bool NeedsCheck() => _login is { } login && (_checked is not { } before || login.IsAffected(before, member.Store.Auth));

    /// <summary>Cancels the watchers whose permission has been removed.</summary>
    /// <exception cref="RpcException">The whole stream must end.</exception>
    public ValueTask EndRevokedAsync(WatchChannel stream)
    {
        var (auth, before) = (member.Store.Auth, _checked);
        if (_login is not { } login || auth == before)
            return ValueTask.CompletedTask;

        _identity = login.Identify(auth);
        _checked = auth;
        var mayHaveLost = auth.IsEnabled && (before is null || login.IsAffected(before, auth));
        return mayHaveLost ? CancelDeniedAsync(stream, auth) : ValueTask.CompletedTask;
    }

    /// <summary>Whether a dequeued message may be sent. It can hold events that are newer than the removal of the permission.</summary>
    /// <exception cref="RpcException">The whole stream must end.</exception>
    public async ValueTask<bool> PermitsAsync(WatchChannel stream, WatchMessage message)
    {
        await EndRevokedAsync(stream);
        if (_checked is not { } auth)
            return true;
        if (message.IsCanceled)
            _withheld.Remove(message.WatchId);

        // A progress notification would make the client resume after the withheld events.
        if (message.Range is not { } range)
            return message.IsCanceled || message.IsCreated || _withheld.Count == 0;

        // The watcher may have been created while the permission was being removed.
        if (!CanRead(auth, range) && _withheld.Add(message.WatchId))
            await CancelDeniedAsync(stream, auth);
        return !_withheld.Contains(message.WatchId);
    }

    /// <summary>Formats a reason as etcd does.</summary>
    private static string Describe(RpcException rejection) => $"rpc error: code = {rejection.StatusCode} desc = {rejection.Status.Detail}";

    private bool CanRead(AuthState auth, WatchedRange range) => auth.CheckRead(_identity, range.First, range.RangeEnd) is null;

    private ValueTask CancelDeniedAsync(WatchChannel stream, AuthState auth) => scheduler.CallHubAsync(
        () => stream.CancelWhere(range => !CanRead(auth, range), Describe(RpcErrors.Create(AuthError.PermissionDenied))));
}
