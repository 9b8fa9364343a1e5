// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Node.Requests;

/// <summary>Converts between state machine responses and the message that the leader returns for a forwarded proposal.</summary>
internal static class ForwardedResponse
{
    /// <param name="index">The command's log index. The follower completes the proposal only after it has applied this index.</param>
    public static ForwardResponse Wrap(IMessage response, LogIndex index) => response switch
    {
        PutResponse put => new() { Index = index.Value, Put = put },
        DeleteRangeResponse delete => new() { Index = index.Value, DeleteRange = delete },
        TxnResponse txn => new() { Index = index.Value, Txn = txn },
        CompactionResponse compact => new() { Index = index.Value, Compact = compact },
        AlarmResponse alarm => new() { Index = index.Value, Alarm = alarm },
        MemberAddResponse add => new() { Index = index.Value, MemberAdd = add },
        MemberRemoveResponse remove => new() { Index = index.Value, MemberRemove = remove },
        MemberPromoteResponse promote => new() { Index = index.Value, MemberPromote = promote },
        MemberUpdateResponse update => new() { Index = index.Value, MemberUpdate = update },
        OpenSessionResponse open => new() { Index = index.Value, OpenSession = open },
        CloseSessionResponse close => new() { Index = index.Value, CloseSession = close },
        KeepAliveSessionResponse keepAlive => new() { Index = index.Value, KeepAliveSession = keepAlive },
        LeaseGrantResponse grant => new() { Index = index.Value, LeaseGrant = grant },
        LeaseRevokeResponse revoke => new() { Index = index.Value, LeaseRevoke = revoke },
        DowngradeResponse downgrade => new() { Index = index.Value, Downgrade = downgrade },
        AuthEnableResponse enable => new() { Index = index.Value, AuthEnable = enable },
        AuthDisableResponse disable => new() { Index = index.Value, AuthDisable = disable },
        AuthenticateResponse authenticate => new() { Index = index.Value, Authenticate = authenticate },
        AuthUserAddResponse add => new() { Index = index.Value, AuthUserAdd = add },
        AuthUserDeleteResponse delete => new() { Index = index.Value, AuthUserDelete = delete },
        AuthUserChangePasswordResponse password => new() { Index = index.Value, AuthUserChangePassword = password },
        AuthUserGrantRoleResponse role => new() { Index = index.Value, AuthUserGrantRole = role },
        AuthUserRevokeRoleResponse role => new() { Index = index.Value, AuthUserRevokeRole = role },
        AuthRoleAddResponse add => new() { Index = index.Value, AuthRoleAdd = add },
        AuthRoleDeleteResponse delete => new() { Index = index.Value, AuthRoleDelete = delete },
        AuthRoleGrantPermissionResponse permission => new() { Index = index.Value, AuthRoleGrantPermission = permission },
        AuthRoleRevokePermissionResponse permission => new() { Index = index.Value, AuthRoleRevokePermission = permission },
        // The proposer ignores these responses.
        MemberListResponse or SetQuotaResponse or StandbyStatus => new() { Index = index.Value },
        _ => throw new InvariantViolationException($"{response.Descriptor.Name} is not the response of a command"),
    };

    public static IMessage Unwrap(ForwardResponse response) => response.ResponseCase switch
    {
        ForwardResponse.ResponseOneofCase.Put => response.Put,
        ForwardResponse.ResponseOneofCase.DeleteRange => response.DeleteRange,
        ForwardResponse.ResponseOneofCase.Txn => response.Txn,
        ForwardResponse.ResponseOneofCase.Compact => response.Compact,
        ForwardResponse.ResponseOneofCase.Alarm => response.Alarm,
        ForwardResponse.ResponseOneofCase.MemberAdd => response.MemberAdd,
        ForwardResponse.ResponseOneofCase.MemberRemove => response.MemberRemove,
        ForwardResponse.ResponseOneofCase.MemberPromote => response.MemberPromote,
        ForwardResponse.ResponseOneofCase.MemberUpdate => response.MemberUpdate,
        ForwardResponse.ResponseOneofCase.OpenSession => response.OpenSession,
        ForwardResponse.ResponseOneofCase.CloseSession => response.CloseSession,
        ForwardResponse.ResponseOneofCase.KeepAliveSession => response.KeepAliveSession,
        ForwardResponse.ResponseOneofCase.LeaseGrant => response.LeaseGrant,
        ForwardResponse.ResponseOneofCase.LeaseRevoke => response.LeaseRevoke,
        ForwardResponse.ResponseOneofCase.Downgrade => response.Downgrade,
        ForwardResponse.ResponseOneofCase.AuthEnable => response.AuthEnable,
        ForwardResponse.ResponseOneofCase.AuthDisable => response.AuthDisable,
        ForwardResponse.ResponseOneofCase.Authenticate => response.Authenticate,
        ForwardResponse.ResponseOneofCase.AuthUserAdd => response.AuthUserAdd,
        ForwardResponse.ResponseOneofCase.AuthUserDelete => response.AuthUserDelete,
        ForwardResponse.ResponseOneofCase.AuthUserChangePassword => response.AuthUserChangePassword,
        ForwardResponse.ResponseOneofCase.AuthUserGrantRole => response.AuthUserGrantRole,
        ForwardResponse.ResponseOneofCase.AuthUserRevokeRole => response.AuthUserRevokeRole,
        ForwardResponse.ResponseOneofCase.AuthRoleAdd => response.AuthRoleAdd,
        ForwardResponse.ResponseOneofCase.AuthRoleDelete => response.AuthRoleDelete,
        ForwardResponse.ResponseOneofCase.AuthRoleGrantPermission => response.AuthRoleGrantPermission,
        ForwardResponse.ResponseOneofCase.AuthRoleRevokePermission => response.AuthRoleRevokePermission,
        _ => new MemberListResponse(),
    };
}
