// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Google.Protobuf.Collections;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Protocol.Etcd.RequestOp;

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
    /// <summary>Checks the caller's permissions when a command is applied. Returns the error, or null.</summary>
    public StoreError? Check(Command command) => command.OperationCase switch
    {
        Command.OperationOneofCase.Put => Check(command.Put) ?? (command.Put.Lease != 0 ? CheckLease(command.Put.Lease) : null),
        Command.OperationOneofCase.DeleteRange => Check(command.DeleteRange),
        Command.OperationOneofCase.Txn => Check(command.Txn),
        Command.OperationOneofCase.Compact or Command.OperationOneofCase.Downgrade or Command.OperationOneofCase.RaiseRevision
            or Command.OperationOneofCase.SetQuota or Command.OperationOneofCase.Standby => auth.CheckRoot(identity),
        Command.OperationOneofCase.LeaseGrant => auth.CheckUser(identity),
        Command.OperationOneofCase.LeaseRevoke => CheckLease(command.LeaseRevoke.ID),
        Command.OperationOneofCase.OpenSession or Command.OperationOneofCase.CloseSession or Command.OperationOneofCase.KeepAliveSession =>
            auth.CheckUser(identity),

        // No check is needed here. Members raise alarms without an identity, and the server authorizes alarm requests from clients. A token
        // is only proposed after the password has been verified.
        Command.OperationOneofCase.Alarm or Command.OperationOneofCase.GrantToken => null,
        _ => AuthTable.IsSupported(command.OperationCase) ? auth.CheckRoot(identity) : null,
    };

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
