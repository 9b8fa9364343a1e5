// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Elections;
using Raft.Protocol.Etcd.Locks;
using Raft.Protocol.V1;
using Field = (string Name, object? Value);

namespace Raft.Server.Logs.Audit;

/// <summary>
/// Writes the lease of a request, and the users, members or settings that it concerns. Each field is named here, so that a new field of a
/// request cannot bring a secret into the log.
/// </summary>
internal static class AuditedTarget
{
    public static void Write(Utf8JsonWriter json, AuditEntry entry)
    {
        var (request, response) = (entry.Request, entry.Response);
        AuditLine.WriteId(json, "lease"u8, unchecked((ulong)LeaseOf(request)));
        if (request is PutRequest or RangeRequest or TxnRequest || FieldsOf(request, response) is not [_, ..] fields)
            return;

        json.WriteStartObject("target"u8);
        foreach (var (name, value) in fields)
        {
            var utf8Name = System.Text.Encoding.ASCII.GetBytes(name);
            switch (value)
            {
                // People also type NAME:PASSWORD where only a name belongs.
                case string user when name == "user" && entry.Result != AuditResult.Ok && entry.Auth?.FindUser(user) is null: break;
                case bool flag: json.WriteBoolean(name, flag); break;
                case long number: json.WriteNumber(name, number); break;
                case ulong id: AuditLine.WriteId(json, utf8Name, id); break;
                default: AuditLine.WriteText(json, utf8Name, Convert.ToString(value, CultureInfo.InvariantCulture)); break;
            }
        }

        json.WriteEndObject();
    }

    private static long LeaseOf(IMessage? request) => request switch
    {
        PutRequest put => put.Lease,
        LeaseGrantRequest grant => grant.ID,
        LeaseRevokeRequest revoke => revoke.ID,
        LeaseTimeToLiveRequest read => read.ID,
        LockRequest locking => locking.Lease,
        CampaignRequest campaign => campaign.Lease,
        _ => 0,
    };

    private static Field[] FieldsOf(IMessage? request, IMessage? response) => request switch
    {
        LeaseGrantRequest grant => [("ttl", grant.TTL)],
        WatchCreateRequest { StartRevision: > 0 } watch => [("revision", watch.StartRevision)],
        CompactionRequest compaction => [("revision", compaction.Revision)],
        RaiseRevisionRequest raise => [("revision", raise.Revision)],
        AuthUserAddRequest user => [("user", user.Name)],
        AuthUserGetRequest user => [("user", user.Name)],
        AuthUserDeleteRequest user => [("user", user.Name)],
        AuthUserChangePasswordRequest user => [("user", user.Name)],
        EnsurePasswordRequest user => [("user", user.User)],
        AuthUserGrantRoleRequest grant => [("user", grant.User), ("role", grant.Role)],
        AuthUserRevokeRoleRequest revoke => [("user", revoke.Name), ("role", revoke.Role)],
        AuthRoleAddRequest role => [("role", role.Name)],
        AuthRoleGetRequest role => [("role", role.Role)],
        AuthRoleDeleteRequest role => [("role", role.Role)],
        AuthRoleGrantPermissionRequest grant => [("role", grant.Name), ("permission", grant.Perm?.PermType)],
        AuthRoleRevokePermissionRequest revoke => [("role", revoke.Role)],
        MemberAddRequest add =>
            [("member", (response as MemberAddResponse)?.Member?.ID), ("urls", string.Join(',', add.PeerURLs)), ("learner", add.IsLearner)],
        MemberUpdateRequest update => [("member", update.ID), ("urls", string.Join(',', update.PeerURLs))],
        MemberRemoveRequest remove => [("member", remove.ID)],
        MemberPromoteRequest promote => [("member", promote.ID)],
        MoveLeaderRequest move => [("member", move.TargetID)],
        AlarmRequest alarm => [("action", alarm.Action), ("alarm", alarm.Alarm), ("member", alarm.MemberID)],
        DowngradeRequest downgrade => [("action", downgrade.Action), ("version", downgrade.Version)],
        SetQuotaRequest { Quota: { } quota } =>
            [("bytes", quota.HasBytes ? quota.Bytes : null), ("keys", quota.HasKeys ? quota.Keys : null), ("write_rate", quota.WriteRate)],
        StandbyChange change => [("action", change.ActionCase), ("phase", change.Phase?.Phase)],
        InitializeRequest initialize => [("cluster", initialize.ClusterId), ("member", initialize.MemberId)],
        ForceNewClusterRequest force => [("former_cluster", force.ClusterId), ("cluster", force.NewClusterId)],
        _ => response switch
        {
            InitializeFromResponse { Restored: { } backup } => [("backup_revision", backup.Revision)],
            RaiseClusterVersionResponse raised => [("version", (long)raised.Version)],
            _ => [],
        },
    };
}
