// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Protocol.V1;
using Message = Raft.Consensus.Message;

namespace Raft.Node.Tests.Fakes;

/// <summary>A network that delivers messages in order, unless a test isolates a member or drops messages.</summary>
internal sealed class TestNetwork(Func<MemberId, TestMember?> find)
{
    private readonly Queue<Action> _inFlight = new();
    private readonly HashSet<MemberId> _isolated = [];

    /// <summary>The number of messages that were sent, by kind.</summary>
    public Dictionary<MessageKind, int> Sent { get; } = [];

    /// <summary>Called for each message that is sent.</summary>
    public Action<Message> OnSend { get; set; } = static _ => { };

    /// <summary>Whether a message is dropped.</summary>
    public Func<Message, bool> Drops { get; set; } = static _ => false;

    /// <summary>Whether the responses to forwarded requests are dropped. The requests still arrive.</summary>
    public bool DropsForwardedResponses { get; set; }

    /// <summary>The number of proposals that followers have forwarded.</summary>
    public int ForwardedRequests { get; private set; }

    /// <summary>The number of read indexes that followers have requested.</summary>
    public int ReadIndexRequests { get; private set; }

    public void Isolate(MemberId member) => _isolated.Add(member);

    public void Heal() => _isolated.Clear();

    public void Send(IReadOnlyList<Message> messages)
    {
        foreach (var message in messages)
        {
            OnSend(message);
            Sent[message.Kind] = Sent.GetValueOrDefault(message.Kind) + 1;
            _inFlight.Enqueue(() =>
            {
                if (IsConnected(message.From, message.To) && !Drops(message))
                    find(message.To)!.Node.Receive(message);
            });
        }
    }

    public void SendSnapshot(Message message, MemoryState.Snapshot snapshot, Action<bool> completed)
    {
        Sent[message.Kind] = Sent.GetValueOrDefault(message.Kind) + 1;
        _inFlight.Enqueue(() =>
        {
            var isDelivered = IsConnected(message.From, message.To) && !Drops(message);
            if (isDelivered)
                find(message.To)!.Node.ReceiveSnapshot(message, new MemoryState.Snapshot(snapshot.Content));
            snapshot.Dispose();
            completed(isDelivered);
        });
    }

    /// <summary>Delivers the messages in flight.</summary>
    /// <returns>Whether any messages were in flight.</returns>
    public bool Deliver()
    {
        var any = false;
        for (var count = _inFlight.Count; count > 0; count--)
        {
            any = true;
            _inFlight.Dequeue()();
        }

        return any;
    }

    public async Task<ForwardResponse> ForwardAsync(MemberId from, MemberId leader, ForwardRequest request)
    {
        ForwardedRequests++;
        if (!IsConnected(from, leader))
            throw new ForwardingException(isDefiniteError: true, "The leader is not reachable.");

        try
        {
            var copy = ForwardRequest.Parser.ParseFrom(request.ToByteArray());
            var confirmation = new ReadConfirmation(from, new Term(copy.Term));
            var response = await find(leader)!.Node.HandleForwardedAsync(copy, confirmation).ConfigureAwait(false);
            return DropsForwardedResponses ? throw new ForwardingException(isDefiniteError: false, "The response was lost.") : response;
        }
        catch (RequestRejectedException rejection) when (rejection.Error == NodeError.NotLeader)
        {
            throw new ForwardingException(isDefiniteError: true, rejection.Message, rejection);
        }
    }

    public async Task<LogIndex> ReadIndexAsync(MemberId from, MemberId leader, Term term)
    {
        ReadIndexRequests++;
        if (!IsConnected(from, leader))
            throw new ForwardingException(isDefiniteError: true, "The leader is not reachable.");

        try
        {
            return await find(leader)!.Node.ReadIndexAsync(new(from, term)).ConfigureAwait(false);
        }
        catch (RequestRejectedException rejection)
        {
            throw new ForwardingException(isDefiniteError: true, rejection.Message, rejection);
        }
    }

    public bool IsConnected(MemberId from, MemberId to) =>
        !_isolated.Contains(from) && !_isolated.Contains(to) && find(to) is { IsRunning: true };
}
