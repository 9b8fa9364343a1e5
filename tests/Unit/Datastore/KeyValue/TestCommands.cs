// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Tests;

/// <summary>Creates keys, values and commands for tests.</summary>
internal static class TestCommands
{
    /// <summary>Converts a string to bytes, one for each character, so that tests can contain any byte.</summary>
    public static ByteString Bytes(string text) => ByteString.CopyFrom(text, Encoding.Latin1);

    /// <summary>Returns the command that replicates a request.</summary>
    public static Command Command(IMessage request) => request switch
    {
        PutRequest put => new() { Put = put },
        LeaseGrantRequest grant => new() { LeaseGrant = grant },
        LeaseRevokeRequest revoke => new() { LeaseRevoke = revoke },
        DeleteRangeRequest delete => new() { DeleteRange = delete },
        TxnRequest txn => new() { Txn = txn },
        CompactionRequest compact => new() { Compact = compact },
        AlarmRequest alarm => new() { Alarm = alarm },
        RaiseRevisionRequest raise => new() { RaiseRevision = raise },
        StandbyChange change => new() { Standby = change },
        DowngradeRequest downgrade => new() { Downgrade = downgrade },
        OpenSessionRequest open => new() { OpenSession = open },
        KeepAliveSessionRequest keepAlive => new() { KeepAliveSession = keepAlive },
        CloseSessionRequest close => new() { CloseSession = close },
        TokenGrant grant => new() { GrantToken = grant },
        AuthEnableRequest enable => new() { AuthEnable = enable },
        AuthDisableRequest disable => new() { AuthDisable = disable },
        AuthUserAddRequest add => new() { AuthUserAdd = add },
        AuthUserDeleteRequest delete => new() { AuthUserDelete = delete },
        AuthUserChangePasswordRequest change => new() { AuthUserChangePassword = change },
        AuthUserGrantRoleRequest grant => new() { AuthUserGrantRole = grant },
        AuthUserRevokeRoleRequest revoke => new() { AuthUserRevokeRole = revoke },
        AuthRoleAddRequest add => new() { AuthRoleAdd = add },
        AuthRoleDeleteRequest delete => new() { AuthRoleDelete = delete },
        AuthRoleGrantPermissionRequest grant => new() { AuthRoleGrantPermission = grant },
        AuthRoleRevokePermissionRequest revoke => new() { AuthRoleRevokePermission = revoke },
        _ => throw new ArgumentException($"There is no command for {request.GetType().Name}.", nameof(request)),
    };
}
