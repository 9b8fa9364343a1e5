// SPDX-License-Identifier: Apache-2.0

using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Server.Calls.Methods;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>Sends each unary method of the <see cref="MethodTable"/> across the announcement of a stop.</summary>
public sealed class EveryMethodStopTests : IDisposable
{
    /// <summary>More than the Go client keeps for a repetition.</summary>
    private const int LargeBytes = 300 * 1024;

    private readonly HttpClient _http = new();
    private int _names;

    private static IEnumerable<Case> Cases =>
        from policy in MethodTable.All
        let method = MethodCaller.Describe(policy)
        where !method.IsClientStreaming && !method.IsServerStreaming
        from isLarge in HasPayload(method.InputType) ? [false, true] : new[] { false }
        select new Case(policy, isLarge);

    [Fact]
    public void A_stop_ends_all_streams_of_clients_except_for_a_list_and_no_unary_method()
    {
        var streams = MethodTable.All
            .Where(policy => MethodCaller.Describe(policy) is { IsClientStreaming: true } or { IsServerStreaming: true })
            .Where(policy => policy.Access != Access.Peer && policy.ShortName != "KV/RangeStream");

        Assert.Equal(streams, MethodTable.All.Where(policy => policy.Has(MethodTraits.EndsAtStop)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_unary_method_has_its_usual_result_although_its_member_stops(bool stopsLeader)
    {
        await using var cluster = await LocalCluster.StartAsync(3, "--bcrypt-cost=4", "--election-timeout=3000", "--shutdown-timeout=10m");
        var leader = await cluster.WaitForLeaderAsync();
        var member = stopsLeader ? leader : cluster.Members.First(member => member != leader);

        // Some methods give another result when they are first called.
        await FinishAsync(Begin(member, Task.CompletedTask));
        var usual = await FinishAsync(Begin(member, Task.CompletedTask));
        Assert.DoesNotContain(usual, result => result.Code == StatusCode.Unavailable);
        Assert.Contains(("KV/Put, large", StatusCode.OK), usual);

        // One set of requests is completed at the announcement, and one after the member has stopped to accept further calls.
        using var observer = await RawHttp2Client.ConnectAsync(member.ClientUrl);
        await observer.ReadUntilAsync(0, RawHttp2Client.FrameType.Settings);
        var announced = observer.ReadUntilAsync(0, RawHttp2Client.FrameType.GoAway);
        var noticeEnded = ReadToEndAsync();
        var (early, late) = (Begin(member, announced), Begin(member, noticeEnded));
        var finishing = Task.WhenAll(FinishAsync(early), FinishAsync(late));

        // This call keeps the connection from falling silent, and the peer port from closing.
        using var slow = new PausedCall(CreateRequest(PutRequest.Descriptor, isLarge: true), finishing) { Trickles = true };
        var slowPut = slow.SendAsync(_http, $"{member.ClientUrl}/etcdserverpb.KV/Put");
        await Task.WhenAll(early.Concat(late).Select(call => call.Body.Paused).Append(slow.Paused));
        var stopping = member.Process!.TerminateAsync();

        Assert.All(await finishing, results => Assert.Empty(results.Except(usual)));
        Assert.Equal(StatusCode.OK, (await slowPut).StatusCode);
        Assert.Equal(0, await stopping);

        async Task ReadToEndAsync()
        {
            await announced;
            await observer.ReadToEndAsync();
        }
    }

    public void Dispose() => _http.Dispose();

    private static bool HasPayload(MessageDescriptor type) => type.Fields.InDeclarationOrder()
        .Any(field => IsPayload(field) || (field.FieldType == FieldType.Message && IsFilled(field) && HasPayload(field.MessageType)));

    /// <summary>The field that makes a request large: its value, or else the end of its range.</summary>
    private static bool IsPayload(FieldDescriptor field) => field is { Name: "value" or "range_end", FieldType: FieldType.Bytes };

    private static bool IsFilled(FieldDescriptor message) => message.Name is "leader" or "perm" or "quota" or "success" or "request_put";

    private static async Task<(string Name, StatusCode Code)[]> FinishAsync(List<OpenCall> calls) =>
        await Task.WhenAll(calls.Select(async call => (call.Name, (await call.Result).StatusCode)));

    private List<OpenCall> Begin(LocalMember member, Task resumed) => [.. Cases.Select(each => Begin(each, member, resumed))];

    private OpenCall Begin(Case each, LocalMember member, Task resumed)
    {
        var (policy, isLarge) = each;
        var body = new PausedCall(CreateRequest(MethodCaller.Describe(policy).InputType, isLarge), resumed);
        var url = policy.Access == Access.Peer ? member.PeerUrl : member.ClientUrl;
        var result = body.SendAsync(_http, $"{url}/{policy.Service}/{policy.Name}");
        return new($"{policy.ShortName}, {(isLarge ? "large" : "small")}", body, result);
    }

    /// <summary>Each request has keys and names of its own, so that the order of the calls does not change their results.</summary>
    private IMessage CreateRequest(MessageDescriptor type, bool isLarge)
    {
        var request = type.Parser.ParseFrom([]);
        var name = $"name{_names++:d6}";
        foreach (var field in type.Fields.InDeclarationOrder())
        {
            object? value = (field.Name, field.FieldType) switch
            {
                _ when IsPayload(field) => ByteString.CopyFromUtf8(name + new string('z', isLarge ? LargeBytes : 1)),
                ("key" or "name" or "prefix", FieldType.Bytes) => ByteString.CopyFromUtf8(name),
                ("name" or "user" or "role" or "password", FieldType.String) => name,
                ("keys", FieldType.Int64) => 1L,
                ("TTL", _) => 600L,
                ("ttl_ms", _) => 600_000L,
                (_, FieldType.Message) when IsFilled(field) => CreateRequest(field.MessageType, isLarge),
                _ => null,
            };
            if (value is not null && field.IsRepeated)
                ((IList)field.Accessor.GetValue(request)).Add(value);
            else if (value is not null)
                field.Accessor.SetValue(request, value);
        }

        return request;
    }

    private sealed record Case(MethodPolicy Policy, bool IsLarge);

    private sealed record OpenCall(string Name, PausedCall Body, Task<Status> Result);
}
