// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Google.Protobuf.Collections;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Protocol.Etcd.RequestOp;
using Operation = Raft.Protocol.V1.Command.OperationOneofCase;

namespace Raft.KeyValue.Requests;

/// <summary>
/// Checks the permissions that a request requires. For a transaction, permissions are checked for all comparisons and for the operations of
/// both branches at every level, before any of them is evaluated. Otherwise, the result could leak information about keys that the caller
/// is not allowed to read.
/// </summary>
/// <param name="auth">The users and roles of the state to which the request is applied.</param>
/// <param name="identity">The caller.</param>
/// <param name="reader">Used to look up the keys attached to a lease.</param>
internal readonly struct RequestAccess(AuthState auth, AuthIdentity? identity, IStateReader reader)
{
#pragma warning disable CS8524 // Without a discard arm, a missing operation fails the build. Unnamed values cannot occur.
    /// <summary>Checks the caller's permissions when a command is applied. Returns the error, or null.</summary>
    public StoreError? Check(Command command) => command.OperationCase switch
    {
        Operation.Put => Check(command.Put) ?? (command.Put.Lease != 0 ? CheckLease(command.Put.Lease) : null),
        Operation.DeleteRange => Check(command.DeleteRange),
        Operation.Txn => Check(command.Txn),
        Operation.LeaseRevoke => CheckLease(command.LeaseRevoke.ID),
        Operation.LeaseGrant or Operation.OpenSession or Operation.CloseSession or Operation.KeepAliveSession => auth.CheckUser(identity),
        Operation.Compact or Operation.Downgrade or Operation.RaiseRevision or Operation.SetQuota or Operation.Standby
            or Operation.AuthEnable or Operation.AuthDisable
            or Operation.AuthUserAdd or Operation.AuthUserDelete or Operation.AuthUserChangePassword
            or Operation.AuthUserGrantRole or Operation.AuthUserRevokeRole
            or Operation.AuthRoleAdd or Operation.AuthRoleDelete
            or Operation.AuthRoleGrantPermission or Operation.AuthRoleRevokePermission => auth.CheckRoot(identity),

        // Members propose these without an identity. The server authorizes the alarms and member updates that clients request.
        Operation.Alarm or Operation.MemberAttributes or Operation.MemberUpdate or Operation.RaiseClusterVersion
            or Operation.BeginHistory => null,

        // A token is only proposed after the password has been verified.
        Operation.GrantToken => null,

        // An operation of a newer version is never executed: it stops the member. A denial would skip it instead, and the data would
        // diverge.
        Operation.None => null,
    };
#pragma warning restore CS8524

    /// <summary>
    /// Checks a transaction. Comparisons require read permission, and so do operations that return previous key-value pairs.
    /// </summary>
    public StoreError? Check(TxnRequest request) => CheckKeys(request) ?? LeaseAccess.Check(auth, identity, reader, request);

    /// <summary>Checks whether the caller may revoke a lease and attach keys to it.</summary>
    public StoreError? CheckLease(long id) => LeaseAccess.Check(auth, identity, reader, [id]);

    private StoreError? CheckKeys(TxnRequest request)
    {
        foreach (var compare in request.Compare)
        {
            if (auth.CheckRead(identity, compare.Key, compare.RangeEnd) is { } error)
                return error;
        }

        return Check(request.Success) ?? Check(request.Failure);
    }

    private StoreError? Check(RepeatedField<RequestOp> operations)
    {
        foreach (var operation in operations)
        {
            var error = operation.RequestCase switch
            {
                RequestOneofCase.RequestRange => auth.CheckRead(identity, operation.RequestRange.Key, operation.RequestRange.RangeEnd),
                RequestOneofCase.RequestPut => Check(operation.RequestPut),
                RequestOneofCase.RequestDeleteRange => Check(operation.RequestDeleteRange),
                RequestOneofCase.RequestTxn => CheckKeys(operation.RequestTxn),
                _ => null,
            };
            if (error is not null)
                return error;
        }

        return null;
    }

    private StoreError? Check(PutRequest request) =>
        auth.CheckWrite(identity, request.Key, ByteString.Empty)
        ?? (request.PrevKv ? auth.CheckRead(identity, request.Key, ByteString.Empty) : null);

    private StoreError? Check(DeleteRangeRequest request) =>
        auth.CheckWrite(identity, request.Key, request.RangeEnd)
        ?? (request.PrevKv ? auth.CheckRead(identity, request.Key, request.RangeEnd) : null);
}
