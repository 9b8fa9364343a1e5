// SPDX-License-Identifier: Apache-2.0

using System.Collections;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Raft.Protocol.Etcd;
using Raft.Server.Calls.Methods;
using Raft.Server.Logs.Audit;

namespace Raft.ServerComponents.Tests;

/// <summary>States which subjects the audit log names for each method. A method whose request has fields needs a row.</summary>
public sealed class AuditedSubjectTests
{
    /// <summary>Transactions nest without end.</summary>
    private const int DepthMax = 3;

    private static readonly string[] Subjects = ["keys", "lease", "target"];

    private static readonly (string Subjects, string[] Methods)[] Table =
    [
        ("keys",
        [
            "KV/Range", "KV/RangeStream", "KV/DeleteRange", "KV/Txn", "Lock/Unlock", "Election/Proclaim", "Election/Leader",
            "Election/Observe", "Election/Resign", "Tenants/Usage", "Revisions/ListChanges",
        ]),
        ("keys lease", ["KV/Put", "Lock/Lock", "Election/Campaign"]),
        ("keys target", ["Watch/Watch", "Tenants/SetQuota", "Auth/RoleGrantPermission", "Auth/RoleRevokePermission"]),
        ("lease", ["Lease/LeaseRevoke", "Lease/LeaseTimeToLive"]),
        ("lease target", ["Lease/LeaseGrant"]),
        ("target",
        [
            "KV/Compact", "Migration/RaiseRevision", "Standby/Change", "Passwords/Ensure",
            "Auth/UserAdd", "Auth/UserGet", "Auth/UserDelete", "Auth/UserChangePassword", "Auth/UserGrantRole", "Auth/UserRevokeRole",
            "Auth/RoleAdd", "Auth/RoleGet", "Auth/RoleDelete",
            "Cluster/MemberAdd", "Cluster/MemberRemove", "Cluster/MemberUpdate", "Cluster/MemberPromote",
            "Maintenance/MoveLeader", "Maintenance/Alarm", "Maintenance/Downgrade",
            "Bootstrap/Initialize", "Bootstrap/InitializeFrom", "Bootstrap/ForceNewCluster", "Bootstrap/RaiseClusterVersion",
        ]),
        ("",
        [
            "Lease/LeaseKeepAlive", "Cluster/MemberList", "Maintenance/HashKV", "Auth/Authenticate", "Sessions/Open", "Sessions/KeepAlive",
            "Sessions/Close", "Revisions/Locate", "Archive/Position", "Archive/Follow", "MemberStatus/Watch", "Bootstrap/Drain",
            "Health/Check", "Health/Watch", "ServerReflection/ServerReflectionInfo",
        ]),
    ];

    public static TheoryData<string> Methods => [.. MethodTable.All.Select(method => method.ShortName).Distinct()];

    [Theory]
    [MemberData(nameof(Methods))]
    public void The_line_of_each_method_names_the_subjects_of_its_row(string name)
    {
        var method = MethodDescriptors.Of(MethodTable.All.First(row => row.ShortName == name));

        // Each watch of a stream has its own line.
        var request = method.InputType == WatchRequest.Descriptor ? WatchCreateRequest.Descriptor : method.InputType;
        var entry = new AuditEntry(AuditClass.Read, name) { Request = Fill(request), Response = Fill(method.OutputType) };

        var line = JsonNode.Parse(AuditLine.Format(entry, "member", DateTimeOffset.UnixEpoch))!.AsObject();

        var expected = Table.SingleOrDefault(row => row.Methods.Contains(name)).Subjects;
        var hasFields = request.Fields.InDeclarationOrder().Count > 0;
        Assert.False(expected is null && hasFields, $"Name the subjects of {name} here, and in AuditedKeys or AuditedTarget.");
        Assert.Equal(expected ?? "", string.Join(' ', Subjects.Where(line.ContainsKey)));
    }

    /// <summary>Creates a message whose fields have values. Of a <c>oneof</c>, the first field remains.</summary>
    private static IMessage Fill(MessageDescriptor type, int depth = 0)
    {
        var message = type.Parser.ParseFrom([]);
        foreach (var field in type.Fields.InDeclarationOrder().Where(field => !field.IsMap).Reverse())
        {
            if (CreateValue(field, depth) is not { } value)
                continue;
            if (field.IsRepeated)
                ((IList)field.Accessor.GetValue(message)).Add(value);
            else
                field.Accessor.SetValue(message, value);
        }

        return message;
    }

    private static object? CreateValue(FieldDescriptor field, int depth) => field.FieldType switch
    {
        FieldType.Message when depth < DepthMax => Fill(field.MessageType, depth + 1),
        FieldType.Bytes => ByteString.CopyFromUtf8("a"),
        FieldType.String => "a",
        FieldType.Bool => true,
        FieldType.Int64 => 1L,
        FieldType.UInt64 or FieldType.Fixed64 => 1UL,
        _ => null,
    };
}
