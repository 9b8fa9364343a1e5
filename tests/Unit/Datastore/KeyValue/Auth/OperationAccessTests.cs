// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Operation = Raft.Protocol.V1.Command.OperationOneofCase;

namespace Raft.KeyValue.Tests.Auth;

/// <summary>States who may run each operation. Released log entries must keep these results.</summary>
public sealed class OperationAccessTests
{
    private static readonly Operation[] ForAnyone =
    [
        Operation.Alarm, Operation.BeginHistory, Operation.GrantToken, Operation.MemberAttributes, Operation.MemberUpdate,
        Operation.RaiseClusterVersion,
    ];

    /// <summary>The keys of a lease or a transaction can need more.</summary>
    private static readonly Operation[] ForUsers =
        [Operation.LeaseGrant, Operation.LeaseRevoke, Operation.OpenSession, Operation.CloseSession, Operation.KeepAliveSession];

    private static readonly Operation[] ForHoldersOfTheKey = [Operation.Put, Operation.DeleteRange, Operation.Txn];

    private static readonly Operation[] ForRoot =
    [
        Operation.Compact, Operation.Downgrade, Operation.RaiseRevision, Operation.SetQuota, Operation.Standby, Operation.AuthEnable,
        Operation.AuthDisable, Operation.AuthUserAdd, Operation.AuthUserDelete, Operation.AuthUserChangePassword,
        Operation.AuthUserGrantRole, Operation.AuthUserRevokeRole, Operation.AuthRoleAdd, Operation.AuthRoleDelete,
        Operation.AuthRoleGrantPermission, Operation.AuthRoleRevokePermission,
    ];

    public static TheoryData<Operation> Operations => [.. Enum.GetValues<Operation>().Except([Operation.None])];

    [Theory]
    [MemberData(nameof(Operations))]
    public void Each_operation_is_named_and_permitted_only_to_its_callers(Operation operation)
    {
        var fixture = AuthFixture.Enabled();
        fixture.AddUser("user");
        fixture.AddUserWith("holder", (Permission.Types.Type.Readwrite, "key", ""));
        using var view = fixture.Store.Store.OpenView();

        var permitted = ((string[])["stranger", "user", "holder", "root"]).Where(user =>
        {
            var command = CreateCommand(operation);
            command.Identity = user == "stranger" ? null : fixture.As(user);
            return view.CheckAccess(command) is null;
        });

        Assert.Equal(GetExpectedCallers(operation), string.Join(' ', permitted));
    }

    [Fact]
    public void An_operation_of_a_newer_version_stops_the_member_instead_of_being_denied() =>
        Assert.Throws<NotSupportedException>(() => AuthFixture.Enabled().Store.Apply(new Command()));

    private static string GetExpectedCallers(Operation operation) => operation switch
    {
        _ when ForAnyone.Contains(operation) => "stranger user holder root",
        _ when ForUsers.Contains(operation) => "user holder root",
        _ when ForHoldersOfTheKey.Contains(operation) => "holder root",
        _ when ForRoot.Contains(operation) => "root",
        _ => $"Decide who may run {operation}, and name it here and in RequestAccess.",
    };

    private static Command CreateCommand(Operation operation)
    {
        var key = Google.Protobuf.ByteString.CopyFromUtf8("key");
        var field = Command.Descriptor.FindFieldByNumber((int)operation);
        var command = new Command();
        field.Accessor.SetValue(command, operation switch
        {
            Operation.Put => new PutRequest { Key = key },
            Operation.DeleteRange => new DeleteRangeRequest { Key = key },
            Operation.Txn => new TxnRequest { Compare = { new Compare { Key = key } } },
            _ => field.MessageType.Parser.ParseFrom([]),
        });
        return command;
    }
}
