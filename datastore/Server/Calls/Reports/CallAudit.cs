// SPDX-License-Identifier: Apache-2.0

using System.Collections.Frozen;
using Grpc.Core;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Requests;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Methods;
using Raft.Server.Lifecycle;
using Raft.Server.Logs.Audit;

namespace Raft.Server.Calls.Reports;

/// <summary>Decides the class and the result of each call for the <see cref="AuditLog"/>.</summary>
internal sealed class CallAudit(AuditLog log, MemberHost host, CallerAuthenticator callers)
{
    /// <summary>Denials are known by their messages, because locks and elections change the code, as in etcd.</summary>
    private static readonly FrozenSet<string> Denials = new[]
    {
        AuthError.PermissionDenied, AuthError.InvalidToken, AuthError.OldRevision, AuthError.Failed, AuthError.NoPasswordUser,
        AuthError.Closed,
    }.Select(static error => error.Message).ToFrozenSet();

    public bool IsOn { get; } = log.Includes(AuditClass.Administration);

    /// <summary>Logs a call that may last for hours. It gets another line only if it is denied later, or writes again.</summary>
    public void Open(HttpContext context)
    {
        if (!IsOn || Call.Of(context) is not { IsOpen: false } call)
            return;

        Add(call, context, ClassOf(call), AuditResult.Opened, Status.DefaultSuccess);
        (call.IsOpen, call.Effect, call.Command, call.Result) = (true, CallEffect.None, null, default);
    }

    public void End(Call call, HttpContext context, Status status)
    {
        if (IsDenial(call, status))
            Add(call, context, AuditClass.Denial, AuditResult.Denied, status);
        else if (!call.IsOpen || call.Effect != CallEffect.None)
            Add(call, context, ClassOf(call), ResultOf(call, status.StatusCode), status);
    }

    /// <summary>Logs a request to create a watch.</summary>
    public void AddWatch(HttpContext context, WatchCreateRequest request, Status status)
    {
        if (!IsOn)
            return;

        var call = Call.Of(context);
        var (kind, result) = IsDenial(call, status) ? (AuditClass.Denial, AuditResult.Denied)
            : (AuditClass.Read, status.StatusCode == StatusCode.OK ? AuditResult.Ok : AuditResult.Failed);
        if (log.Includes(kind))
        {
            var proof = callers.Describe(host.Running, context);
            log.Add(new(kind, "Watch/Create", result) { Caller = call.Caller, Proof = proof, Status = status, Request = request });
        }
    }

    /// <summary>An administrator who adds a user without a name gets the same error as an anonymous caller.</summary>
    private static bool IsDenial(Call call, Status status) => status.StatusCode != StatusCode.OK
        && (Denials.Contains(status.Detail) || (status.Detail == AuthError.UserEmpty.Message && call.Caller.User is null));

    /// <summary>A few methods are less than their row says for some requests, which programs send all the time.</summary>
    private static AuditClass ClassOf(Call call) => (call.Request, call.Response) switch
    {
        (TxnRequest txn, _) when call.Command is null && RequestShape.IsReadOnly(txn) => AuditClass.Read,
        (AlarmRequest { Action: AlarmRequest.Types.AlarmAction.Get }, _) => AuditClass.Read,
        (_, EnsurePasswordResponse { Changed: false }) => AuditClass.Read,
        (StandbyChange { Changes: not null } or StandbyChange { Report: not null }, _) => AuditClass.Write,
        _ => call.Policy.Kind switch
        {
            MethodKind.Read => AuditClass.Read,
            MethodKind.Write => AuditClass.Write,
            _ => AuditClass.Administration,
        },
    };

    private static AuditResult ResultOf(Call call, StatusCode code)
    {
        var isInterrupted = code is StatusCode.DeadlineExceeded or StatusCode.Cancelled or StatusCode.Unavailable or StatusCode.DataLoss
            or StatusCode.Internal;
        return call.Effect switch
        {
            _ when code == StatusCode.OK => AuditResult.Ok,
            CallEffect.Applied when isInterrupted || HasChanged(call) => AuditResult.Applied,
            CallEffect.Unknown when isInterrupted || call.Command is not null => AuditResult.Unknown,
            _ => AuditResult.Failed,
        };
    }

    private static bool HasChanged(Call call) => call.Result.Revoked is not null || ResponseFacts.HasChanges(call.Result.Response);

    private void Add(Call call, HttpContext context, AuditClass kind, AuditResult result, Status status)
    {
        if (!log.Includes(kind))
            return;

        // The command has the exact key of a lock or an election.
        var response = call.Result.Response ?? call.Response;
        log.Add(new(kind, call.Policy.ShortName, result)
        {
            Caller = call.Caller,
            Proof = callers.Describe(host.Running, context),
            Auth = host.Running?.Store.Auth,
            Status = status,
            Request = call.Command?.Txn ?? call.Request,
            Response = response,
            Revoked = call.Result.Revoked,
            Revision = ResponseFacts.RevisionOf(response) is > 0 and var revision ? revision : ResponseFacts.RevisionOf(call.Response),
            HasChanged = HasChanged(call),
        });
    }
}
