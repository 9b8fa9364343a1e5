// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Elections;
using Raft.Server.Calls.Admission.Responses;

namespace Raft.Server.Api.Coordination;

/// <summary>
/// Implements v3electionpb.Election. Candidates wait in a <see cref="WaiterQueue"/>. The first candidate is the leader, and its key holds
/// the proclaimed value.
/// </summary>
internal sealed class ElectionService(CoordinationCalls calls, ResponseBudget responses) : Protocol.Etcd.Elections.Election.ElectionBase
{
    private const string LeaderMissing = "\"leader\" field must be provided";
    private const string NoLeader = "election: no leader";
    private const string NotLeader = "election: not leader";

    /// <remarks>
    /// As in etcd, the response header has the revision at which the candidate entered the election, not the revision at which it won.
    /// Unlike etcd, this server rejects a candidate whose lease expired or was revoked while it was waiting.
    /// </remarks>
    public override Task<CampaignResponse> Campaign(CampaignRequest request, ServerCallContext context) =>
        calls.RunAsync(context, async call =>
        {
            var queue = new WaiterQueue(call, request.Name);
            var position = await queue.EnterAsync(await call.LeaseAsync(request.Lease), request.Value);
            if (position.Value != request.Value)
            {
                var proclaimed = await ProclaimAsync(call, position.Key, position.CreateRevision, position.Lease, request.Value);
                position = position with { ModRevision = proclaimed.Revision };
            }

            if (!position.IsFirst && await queue.WaitUntilFirstAsync(position) is null)
            {
                throw CoordinationCall.CreateRejection(NotLeader);
            }

            return new CampaignResponse
            {
                Header = position.Header,
                Leader = new LeaderKey { Name = request.Name, Key = position.Key, Rev = position.CreateRevision, Lease = position.Lease },
            };
        });

    public override Task<ProclaimResponse> Proclaim(ProclaimRequest request, ServerCallContext context) =>
        calls.RunAsync(context, async call =>
        {
            var leader = request.Leader ?? throw CoordinationCall.CreateRejection(LeaderMissing);
            var lease = await call.LeaseAsync(leader.Lease);
            return new ProclaimResponse { Header = await ProclaimAsync(call, leader.Key, leader.Rev, lease, request.Value) };
        });

    public override Task<LeaderResponse> Leader(LeaderRequest request, ServerCallContext context) => calls.RunAsync(context, async call =>
    {
        var response = await call.RangeAsync(new WaiterQueue(call, request.Name).First);
        return new LeaderResponse
        {
            Header = response.Header,
            Kv = response.Kvs.FirstOrDefault() ?? throw CoordinationCall.CreateRejection(NoLeader),
        };
    });

    public override Task Observe(LeaderRequest request, IServerStreamWriter<LeaderResponse> responseStream, ServerCallContext context) =>
        calls.RunAsync<LeaderResponse>(context, async call =>
        {
            var queue = new WaiterQueue(call, request.Name);
            async Task SendAsync(ResponseHeader header, Protocol.Etcd.KeyValue leader)
            {
                call.RequireReadable(queue.First);
                var (http, bytes) = (context.GetHttpContext(), leader.Value.Length);
                var sending = responseStream.WriteAsync(new LeaderResponse { Header = header, Kv = leader }, context.CancellationToken);
                await responses.AwaitEventAsync(sending, http, bytes);
                ResponseBudget.ReleaseReads(http);
            }

            while (true)
            {
                var found = await call.ReadQueueAsync(queue.First);
                await call.KeepLoginAsync();
                call.ReportOpen();
                var leader = found.Responses[0].ResponseRange.Kvs.FirstOrDefault();
                if (leader is not null)
                {
                    await SendAsync(found.Header, leader);
                    await FollowAsync(call, leader.Key, found.Header.Revision + 1, SendAsync);
                }
                else if (await SendFirstCandidateAsync(call, queue, found.Header.Revision + 1, SendAsync) is var (key, revision))
                {
                    await FollowAsync(call, key, revision + 1, SendAsync);
                }
            }
        });

    public override Task<ResignResponse> Resign(ResignRequest request, ServerCallContext context) => calls.RunAsync(context, async call =>
    {
        var leader = request.Leader ?? throw CoordinationCall.CreateRejection(LeaderMissing);
        var response = await new WaiterQueue(call, leader.Name).LeaveAsync(leader.Key, leader.Rev);
        return new ResignResponse { Header = response.Header };
    });

    private static async Task<ResponseHeader> ProclaimAsync(
        CoordinationCall call, ByteString key, long createRevision, long lease, ByteString value)
    {
        var response = await call.TxnAsync(new TxnRequest
        {
            Compare = { CoordinationCall.IsCreatedAt(key, createRevision) },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = key, Value = value, Lease = lease } } },
        });
        return response.Succeeded ? response.Header : throw CoordinationCall.CreateRejection(NotLeader);
    }

    /// <summary>Waits for the first candidate in an election and sends it. Returns null if the caller must read the queue again.</summary>
    private static async Task<(ByteString Key, long Revision)?> SendFirstCandidateAsync(
        CoordinationCall call, WaiterQueue queue, long fromRevision, Func<ResponseHeader, Protocol.Etcd.KeyValue, Task> send)
    {
        // The watch holds the permit for the value, so it must stay open until the value has been sent.
        await using var watch = call.Watch();
        await queue.AddToAsync(watch, fromRevision);
        if (await watch.NextAsync(call.Ended) is not { Kv: var candidate })
        {
            return null;
        }

        await send(call.HeaderAt(candidate.ModRevision), candidate);
        return (candidate.Key, candidate.ModRevision);
    }

    /// <summary>
    /// Streams the values that a leader proclaims until the leader's key is deleted or the next revision to watch has been compacted.
    /// </summary>
    private static async Task FollowAsync(
        CoordinationCall call, ByteString key, long fromRevision, Func<ResponseHeader, Protocol.Etcd.KeyValue, Task> send)
    {
        await using var watch = call.Watch();
        await watch.AddAsync(key, ByteString.Empty, fromRevision);
        while (await watch.NextAsync(call.Ended) is { Type: Event.Types.EventType.Put } change)
        {
            await send(call.HeaderAt(change.Kv.ModRevision), change.Kv);
        }
    }
}
