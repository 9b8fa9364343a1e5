// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Api.Gateway;

namespace Raft.Server.Tests.Headers;

/// <summary>Calls every method whose response has a header, one at a time, so that the right header is known exactly.</summary>
public sealed class EveryHeaderTests
{
    private static readonly MethodDescriptor[] Methods =
    [
        .. typeof(KV).Assembly.GetTypes().Select(type => type.GetProperty("Descriptor")).OfType<System.Reflection.PropertyInfo>()
            .Where(property => property.PropertyType == typeof(ServiceDescriptor))
            .SelectMany(property => ((ServiceDescriptor)property.GetValue(null)!).Methods),
    ];

    /// <summary>Requests in JSON, in an order in which they succeed. Values of earlier responses replace the capitalized words.</summary>
    private static readonly (string Method, string Request)[] Calls =
    [
        ("KV.Put", "{'key':'YQ=='}"), ("KV.Range", "{'key':'YQ==','revision':2}"), ("KV.RangeStream", "{'key':'YQ==','revision':2}"),
        ("KV.Txn", "{'success':[{'request_put':{'key':'Yg=='}}]}"), ("KV.Txn", "{}"),
        ("KV.DeleteRange", "{'key':'YQ=='}"), ("KV.DeleteRange", "{'key':'YQ=='}"), ("KV.Compact", "{'revision':2,'physical':true}"),
        ("Watch.Watch", "{'create_request':{'key':'YQ==','start_revision':2}}"),
        ("Watch.Watch", "{'create_request':{'key':'Yg==','range_end':'YQ=='}}"),
        ("Lease.LeaseGrant", "{'ID':7,'TTL':600}"), ("Lease.LeaseKeepAlive", "{'ID':7}"), ("Lease.LeaseKeepAlive", "{'ID':8}"),
        ("Lease.LeaseTimeToLive", "{'ID':7}"), ("Lease.LeaseTimeToLive", "{'ID':7,'keys':true}"), ("Lease.LeaseTimeToLive", "{'ID':8}"),
        ("Lease.LeaseLeases", "{}"), ("Lock.Lock", "{'name':'bA==','lease':7}"), ("Lock.Unlock", "{'key':'bC83'}"),
        ("Election.Campaign", "{'name':'ZQ==','lease':7}"), ("Election.Proclaim", "{'leader':LEADER}"),
        ("Election.Leader", "{'name':'ZQ=='}"), ("Election.Observe", "{'name':'ZQ=='}"), ("Election.Resign", "{'leader':LEADER}"),
        ("KV.Put", "{'key':'YQ==','lease':7}"), ("Lease.LeaseRevoke", "{'ID':7}"),
        ("Maintenance.Status", "{}"), ("Maintenance.Hash", "{}"), ("Maintenance.HashKV", "{'revision':3}"), ("Maintenance.Snapshot", "{}"),
        ("Maintenance.Alarm", "{}"), ("Maintenance.Alarm", "{'action':'DEACTIVATE','alarm':'NOSPACE'}"),
        ("Maintenance.Downgrade", "{'action':'VALIDATE','version':'EARLIER'}"),
        ("Maintenance.Downgrade", "{'action':'ENABLE','version':'EARLIER'}"), ("Maintenance.Downgrade", "{'action':'CANCEL'}"),
        ("Maintenance.Defragment", "{}"), ("Maintenance.MoveLeader", "{'targetID':'SELF'}"),
        ("Sessions.Open", "{'ttl_ms':60000}"), ("Sessions.KeepAlive", "{'session':'SESSION'}"), ("Sessions.Close", "{'session':'SESSION'}"),
        ("Tenants.SetQuota", "{'quota':{'prefix':'cQ==','keys':9}}"), ("Tenants.ListQuotas", "{}"), ("Tenants.Usage", "{}"),
        ("Tenants.Load", "{}"), ("Revisions.ListChanges", "{'key':'YQ==','revision':3}"), ("Revisions.Locate", "{'revision':3}"),
        ("Migration.RaiseRevision", "{'revision':1000}"),
        ("Standby.Status", "{}"), ("Standby.Change", "{'cluster_id':'CLUSTER','release':1}"),
        ("Cluster.MemberList", "{}"), ("Cluster.MemberAdd", "{'peerURLs':['PEER'],'isLearner':true}"),
        ("Cluster.MemberUpdate", "{'ID':'ADDED','peerURLs':['PEER']}"), ("Cluster.MemberRemove", "{'ID':'ADDED'}"),
        ("Auth.RoleAdd", "{'name':'r'}"), ("Auth.RoleGrantPermission", "{'name':'r','perm':{'key':'YQ=='}}"),
        ("Auth.RoleGet", "{'role':'r'}"), ("Auth.RoleList", "{}"), ("Auth.RoleRevokePermission", "{'role':'r','key':'YQ=='}"),
        ("Auth.UserAdd", "{'name':'root','password':'a'}"), ("Auth.UserChangePassword", "{'name':'root','password':'b'}"),
        ("Auth.UserGrantRole", "{'user':'root','role':'r'}"), ("Auth.UserRevokeRole", "{'name':'root','role':'r'}"),
        ("Auth.RoleDelete", "{'role':'r'}"), ("Auth.UserGet", "{'name':'root'}"), ("Auth.UserList", "{}"), ("Auth.AuthStatus", "{}"),
        ("Auth.UserGrantRole", "{'user':'root','role':'root'}"), ("Auth.AuthEnable", "{}"),
        ("Auth.Authenticate", "{'name':'root','password':'b'}"), ("Auth.AuthDisable", "{}"), ("Auth.UserDelete", "{'name':'root'}"),
    ];

    private readonly Dictionary<string, string> _values = [];
    private readonly Metadata _token = [];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <summary>A promotion needs a second member. Its header comes from the same function as that of the other changes.</summary>
    [Fact]
    public void Calls_every_method_whose_response_has_a_header() => Assert.Equal(
        ["Cluster.MemberPromote"],
        Methods.Where(method => method.OutputType.Fields.InDeclarationOrder().Any(IsHeader)).Select(NameOf)
            .Except(Calls.Select(call => call.Method)));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_header_names_the_member_its_term_and_the_current_revision(bool usesJson)
    {
        await using var server = await InProcessServer.StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        using var http = GatewayInvoker.CreateClient(server.ClientUrl);
        var maintenance = new Maintenance.MaintenanceClient(channel);
        var first = (await new KV.KVClient(channel).PutAsync(new() { Key = ByteString.CopyFrom(1) }, cancellationToken: Stop)).Header;
        var version = Version.Parse((await maintenance.StatusAsync(new(), cancellationToken: Stop)).Version);
        (_values["SELF"], _values["CLUSTER"]) = ($"{first.MemberId}", $"{first.ClusterId}");
        (_values["EARLIER"], _values["PEER"]) = ($"{version.Major}.{version.Minor - 1}", $"http://127.0.0.1:{FreePort.Take()}");
        Assert.DoesNotContain(0UL, new[] { first.ClusterId, first.MemberId, first.RaftTerm });

        foreach (var (name, request) in Calls)
        {
            var method = Methods.Single(method => NameOf(method) == name);
            var hasRoute = GatewayRoutes.All.Any(route => route.Method == method);
            var response = await CallAsync(usesJson && hasRoute ? new GatewayInvoker(http) : channel.CreateCallInvoker(), method, request);

            // As in etcd, two responses have no header, and those about members have no revision.
            var current = (await maintenance.StatusAsync(new(), cancellationToken: Stop)).Header.Revision;
            var expected = response is DefragmentResponse or MoveLeaderResponse ? null
                : new ResponseHeader(first) { Revision = method.Service == Cluster.Descriptor ? 0 : current };
            var message = (response as RangeStreamResponse)?.RangeResponse ?? response;
            Assert.Equal($"{name} {expected}", $"{name} {message.Descriptor.FindFieldByName("header").Accessor.GetValue(message)}");
            Remember(response);
        }
    }

    private static bool IsHeader(FieldDescriptor field) =>
        field.FieldType == FieldType.Message && field.MessageType == ResponseHeader.Descriptor;

    private static string NameOf(MethodDescriptor method) => $"{method.Service.Name}.{method.Name}";

    /// <summary>Returns the first response. On the wire, every kind of method can be called as a stream.</summary>
    private async Task<IMessage> CallAsync(CallInvoker invoker, MethodDescriptor method, string template)
    {
        var json = _values.Aggregate(template.Replace('\'', '"'), (text, value) => text.Replace(value.Key, value.Value));
        var untyped = new Method<IMessage, IMessage>(
            MethodType.DuplexStreaming, method.Service.FullName, method.Name,
            MarshallerOf(method.InputType), MarshallerOf(method.OutputType));
        using var call = invoker.AsyncDuplexStreamingCall(untyped, host: null, new(_token, cancellationToken: Stop));
        await call.RequestStream.WriteAsync(method.InputType.Parser.ParseJson(json), Stop);
        await call.RequestStream.CompleteAsync();
        Assert.True(await call.ResponseStream.MoveNext(Stop));
        return call.ResponseStream.Current;

        static Marshaller<IMessage> MarshallerOf(MessageDescriptor type) => new(message => message.ToByteArray(), type.Parser.ParseFrom);
    }

    private void Remember(IMessage response)
    {
        switch (response)
        {
            case Protocol.Etcd.Elections.CampaignResponse campaign: _values["LEADER"] = $"{campaign.Leader}"; break;
            case OpenSessionResponse open: _values["SESSION"] = $"{open.Session}"; break;
            case MemberAddResponse add: _values["ADDED"] = $"{add.Member.ID}"; break;
            case AuthenticateResponse login: _token.Add("token", login.Token); break;
            case AuthDisableResponse: _token.Clear(); break;
        }
    }
}
