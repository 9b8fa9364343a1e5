// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.KeyValue.Requests;
using Raft.KeyValue.Standby;
using Raft.Node.Requests;
using Raft.Node.Tests.Fakes;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls.Methods;
using Operation = Raft.Protocol.V1.Command.OperationOneofCase;

namespace Raft.ServerComponents.Tests;

/// <summary>Takes each operation of <c>command.proto</c> through the places for which the compiler cannot demand a case.</summary>
public sealed class EveryOperationTests
{
    private const long LeaseId = 7;

    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    /// <summary>Their proposers do not read the response, so the leader does not send it.</summary>
    private static readonly Operation[] WithIgnoredResponse =
        [Operation.BeginHistory, Operation.MemberAttributes, Operation.RaiseClusterVersion, Operation.SetQuota, Operation.Standby];

    private readonly TestCluster _cluster = new TestCluster().Elect();
    private readonly ulong _session;

    public EveryOperationTests()
    {
        _cluster.Complete(_cluster.Leader.Node.RaiseClusterVersionAsync(default));
        Apply(new() { AuthUserAdd = new() { Name = "root", Options = new() { NoPassword = true } } });
        Apply(new() { AuthUserGrantRole = new() { User = "root", Role = "root" } });
        Apply(new() { AuthEnable = new() });
        Apply(new() { AuthRoleAdd = new() { Name = "role" } });
        Apply(new() { AuthRoleGrantPermission = new() { Name = "role", Perm = new() { Key = Key } } });
        Apply(new() { AuthUserAdd = new() { Name = "user", Options = new() { NoPassword = true } } });
        Apply(new() { AuthUserGrantRole = new() { User = "user", Role = "role" } });
        Apply(new() { LeaseGrant = new() { ID = LeaseId, TTL = 60 } });
        Apply(new() { Put = new() { Key = Key, Lease = LeaseId } });
        _session = Assert.IsType<OpenSessionResponse>(Apply(new() { OpenSession = new() })).Session;
    }

    public static TheoryData<Operation> Operations => [.. Enum.GetValues<Operation>().Except([Operation.None])];

    public static TheoryData<string> StampedMethods =>
        [.. MethodTable.All.Where(method => method.Sessions == SessionUse.Stamped).Select(method => method.ShortName)];

    private ulong AuthRevision => _cluster.Leader.Node.Store.Auth.Revision;

    [Theory]
    [MemberData(nameof(Operations))]
    public void All_members_apply_the_operation_and_its_response_can_be_forwarded(Operation operation)
    {
        var response = Apply(CreateCommand(operation));

        var forwarded = ForwardedResponse.Unwrap(ForwardedResponse.Wrap(response, new LogIndex(1)));

        _cluster.AssertSameState();
        Assert.Equal(3, _cluster.Running.Count());
        Assert.Equal(WithIgnoredResponse.Contains(operation) ? new MemberListResponse() : response, forwarded);
    }

    [Theory]
    [MemberData(nameof(StampedMethods))]
    public void A_retry_of_a_stamped_method_through_a_follower_gets_the_first_response(string name)
    {
        var command = CreateCommand(OperationOf(name));
        command.Session = new() { Session = _session, Sequence = 1 };
        var first = Apply(command.Clone());

        var retry = Propose(_cluster.Follower, command);

        Assert.Null(retry.Error);
        Assert.Equal(first, retry.Response);
    }

    [Theory]
    [MemberData(nameof(Operations))]
    public void A_frozen_source_refuses_the_operation_if_its_traits_say_so(Operation operation)
    {
        Apply(new() { Standby = new() { Freeze = 1 } });
        var command = CreateCommand(operation);

        var result = Propose(_cluster.Leader, command);

        Assert.Equal(OperationTraits.Of(command).RefusedOn == RefusedOn.None ? null : StandbyErrors.Frozen, result.Error);
    }

    [Theory]
    [MemberData(nameof(Operations))]
    public void A_full_store_refuses_the_operation_if_it_adds_data(Operation operation)
    {
        Apply(new() { Alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = 1 } });
        var command = CreateCommand(operation);

        var result = Propose(_cluster.Leader, command);

        Assert.Equal(OperationTraits.Of(command).Data == DataChange.Adds ? StoreError.NoSpace : null, result.Error);
    }

    [Fact]
    public void Each_operation_and_each_action_of_a_standby_can_be_measured()
    {
        var operations = Enum.GetValues<Operation>().Except([Operation.None]).Select(CreateCommand);
        var actions = StandbyChange.Descriptor.Oneofs.Single().Fields.Select(action =>
        {
            var change = new StandbyChange();
            action.Accessor.SetValue(change, action.Accessor.GetValue(change) ?? action.MessageType.Parser.ParseFrom([]));
            return new Command { Standby = change };
        });
        using var view = _cluster.Leader.Node.Store.OpenView();

        Assert.All(operations.Concat(actions), command => Assert.Null(view.CheckFootprint(command, WriteLimits.Cheap)));
    }

    /// <summary>Returns the operation that carries the request of a method.</summary>
    private static Operation OperationOf(string method)
    {
        var request = MethodDescriptors.Of(MethodTable.All.Single(row => row.ShortName == method)).InputType;
        var field = Command.Descriptor.Oneofs.Single().Fields.SingleOrDefault(operation => operation.MessageType == request);
        Assert.True(field is not null, $"Name the operation that {method} proposes here.");
        return (Operation)field.FieldNumber;
    }

    /// <summary>Returns a command that succeeds in the state that the constructor has prepared.</summary>
    private Command CreateCommand(Operation operation) => operation switch
    {
        Operation.Put => new() { Put = new() { Key = Key } },
        Operation.DeleteRange => new() { DeleteRange = new() { Key = Key } },
        Operation.Txn => new() { Txn = new() { Success = { new RequestOp { RequestPut = new() { Key = Key } } } } },
        Operation.Compact => new() { Compact = new() { Revision = 2 } },
        Operation.Alarm => new() { Alarm = new() },
        Operation.MemberAttributes => new() { MemberAttributes = new() { MemberId = 1, Name = "renamed" } },
        Operation.MemberUpdate => new() { MemberUpdate = new() { ID = 1, PeerURLs = { "http://moved:2380" } } },
        Operation.OpenSession => new() { OpenSession = new() },
        Operation.CloseSession => new() { CloseSession = new() { Session = _session } },
        Operation.KeepAliveSession => new() { KeepAliveSession = new() { Session = _session } },
        Operation.LeaseGrant => new() { LeaseGrant = new() { ID = LeaseId + 1, TTL = 60 } },
        Operation.LeaseRevoke => new() { LeaseRevoke = new() { ID = LeaseId } },
        Operation.Downgrade => new() { Downgrade = new() { Action = DowngradeRequest.Types.DowngradeAction.Enable, Version = "3.5" } },
        Operation.RaiseRevision => new() { RaiseRevision = new() { Revision = 100 } },
        Operation.BeginHistory => new() { BeginHistory = new() { Id = 1 } },
        Operation.RaiseClusterVersion => new() { RaiseClusterVersion = new() { Version = ClusterVersion.Oldest } },
        Operation.SetQuota => new() { SetQuota = new() { Prefix = Key, Keys = 10 } },
        Operation.Standby => new() { Standby = new() { Freeze = 1 } },
        Operation.AuthEnable => new() { AuthEnable = new() },
        Operation.AuthDisable => new() { AuthDisable = new() },
        Operation.GrantToken => new() { GrantToken = new() { User = "user", TokenHash = Key, AuthRevision = AuthRevision } },
        Operation.AuthUserAdd => new() { AuthUserAdd = new() { Name = "new", Options = new() { NoPassword = true } } },
        Operation.AuthUserDelete => new() { AuthUserDelete = new() { Name = "user" } },
        Operation.AuthUserChangePassword => new() { AuthUserChangePassword = new() { Name = "user" } },
        Operation.AuthUserGrantRole => new() { AuthUserGrantRole = new() { User = "user", Role = "root" } },
        Operation.AuthUserRevokeRole => new() { AuthUserRevokeRole = new() { Name = "user", Role = "role" } },
        Operation.AuthRoleAdd => new() { AuthRoleAdd = new() { Name = "new" } },
        Operation.AuthRoleDelete => new() { AuthRoleDelete = new() { Role = "role" } },
        Operation.AuthRoleGrantPermission => new() { AuthRoleGrantPermission = new() { Name = "role", Perm = new() { Key = Key } } },
        Operation.AuthRoleRevokePermission => new() { AuthRoleRevokePermission = new() { Role = "role", Key = Key } },
        _ => throw new NotSupportedException($"Add a command with the operation {operation} here."),
    };

    /// <summary>Proposes a command that must succeed, and returns the leader's response.</summary>
    private IMessage Apply(Command command)
    {
        var result = Propose(_cluster.Leader, command);
        Assert.Null(result.Error);
        return result.Response!;
    }

    private CommandResult Propose(TestMember member, Command command)
    {
        command.Identity = new() { User = "root", AuthRevision = AuthRevision };
        return _cluster.Complete(member.Node.ProposeAsync(command));
    }
}
