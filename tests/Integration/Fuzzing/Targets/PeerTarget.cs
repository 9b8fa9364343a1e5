// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Protocol.V1;
using Raft.Transport;
using Raft.Transport.Connections;
using Raft.Transport.Listening;
using Raft.Transport.Messages;

namespace Raft.Fuzzing.Tests.Targets;

/// <summary>
/// Fuzzes an incoming peer connection to member 1 of 3. The input is the first frame or, if the highest bit of the first byte is set, all
/// data on the connection. The other bits of the first byte select the member's role: follower, candidate or leader.
/// </summary>
/// <remarks>
/// Messages from another cluster must never be delivered. Members of the same cluster are trusted: Raft tolerates crashes, but not
/// Byzantine failures. A message that contradicts the known state can cause an <see cref="InvariantViolationException"/>, which stops the
/// member; see the README.
/// </remarks>
internal sealed class PeerTarget : IFuzzTarget
{
    private const ulong Cluster = 7;
    private const byte AllData = 0x80;

    /// <summary>Accepts frames without versions, so that the inputs of the corpus get past the handshake.</summary>
    private static readonly PeerOptions Options = new() { ClusterId = Cluster, Self = new(1), GetClusterVersion = () => 1 };

    public string Name => "peer";

    public long AllocationBytesMax => 32 << 20;

    public IEnumerable<(string Name, byte[] Input)> CreateSeeds()
    {
        var change = new ConfigurationChange(ConfigurationChangeKind.AddLearner, new(4), new byte[] { 1, 2 }).Encode();
        LogEntry[] entries =
        [
            new(new(new(3), new(6)), EntryKind.Command, new byte[] { 1, 2, 3 }),
            new(new(new(3), new(7)), EntryKind.ConfigurationChange, change),
        ];
        (string Name, Message Message)[] messages =
        [
            ("append", Create(MessageKind.AppendRequest) with { Log = new(new(3), new(5)), Entries = entries, Commit = new(7) }),
            ("append-conflict", Create(MessageKind.AppendRequest) with
            {
                Log = new(new(1), new(2)), Entries = [new(new(new(2), new(3)), EntryKind.Command, default)],
            }),
            ("append-invalid-change", Create(MessageKind.AppendRequest) with
            {
                Log = new(new(3), new(5)), Entries = [new(new(new(3), new(6)), EntryKind.ConfigurationChange, new byte[] { 77 })],
                Commit = new(6),
            }),
            ("append-response", Create(MessageKind.AppendResponse) with { Log = new(new(3), new(5)), Commit = new(3) }),
            ("append-rejected", Create(MessageKind.AppendResponse) with { Log = new(new(3), new(5)), Reject = true, Hint = new(new(1), new(2)) }),
            ("heartbeat", Create(MessageKind.HeartbeatRequest) with { Commit = new(4), Context = 3 }),
            ("heartbeat-response", Create(MessageKind.HeartbeatResponse) with { Commit = new(3), Context = 1 }),
            ("pre-vote", Create(MessageKind.PreVoteRequest) with { Term = new(5), Log = new(new(3), new(5)) }),
            ("vote", Create(MessageKind.VoteRequest) with { Term = new(5), Log = new(new(3), new(5)), Context = 1 }),
            ("vote-response", Create(MessageKind.VoteResponse)),
            ("snapshot-without-data", Create(MessageKind.SnapshotRequest) with { Snapshot = new(new(new(3), new(90)), new([new(1), new(2)], [])) }),
            ("timeout-now", Create(MessageKind.TimeoutNow)),
        ];
        foreach (var (name, message) in messages)
        {
            for (byte role = 0; role < 3; role++)
            {
                // The follower is in term 3; the candidate and the leader are in term 4.
                var adjusted = message with { Term = new(message.Term.Value + (role > 0 ? 1UL : 0)) };
                yield return ($"{name}-{role}", [role, .. Hello(adjusted).ToByteArray()]);
            }
        }

        var request = new PeerFrame { Requests = { new PeerRequest { Id = 1, ReadIndex = new() } } };
        byte[] frames = [.. Encode(Hello()), .. Encode(
            new() { Messages = { MessageMapping.ToWire(Create(MessageKind.HeartbeatRequest)) } }), .. Encode(null), .. Encode(request)];
        yield return ("connection", [AllData, .. PeerConnection.Preface, .. frames]);
        yield return ("connection-other-version", [AllData, .. "RAFT/2\r\n"u8, .. frames]);
        yield return ("connection-other-protocol", [AllData, .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8]);
        yield return ("connection-frame-too-large", [AllData, .. PeerConnection.Preface, 0x80, 0, 0, 0, .. frames]);
        yield return ("connection-incomplete", [AllData, .. PeerConnection.Preface, .. frames[..^3]]);
        yield return ("discovery", [0, .. new PeerFrame { Discovery = new() }.ToByteArray()]);
        var foreign = Hello(messages[0].Message);
        foreign.ClusterId = Cluster + 1;
        yield return ("other-cluster", [0, .. foreign.ToByteArray()]);
    }

    public string Run(byte[] input)
    {
        var mode = input.Length > 0 ? input[0] : (byte)0;
        var content = input[Math.Min(1, input.Length)..];
        byte[] sent = (mode & AllData) != 0 ? content : [.. PeerConnection.Preface, .. EncodeLength(content), .. content];
        var consensus = new TestConsensus((mode & ~AllData) % 3);
        var inbox = new CallbackInbox(new NoSnapshots(), consensus.Receive);
        using var endpoint = new PeerEndpoint();
        var transport = new PeerTransport(Options, inbox, NullLogger<PeerTransport>.Instance);
        endpoint.Serve(Options, inbox, transport);
        using var connection = new PipeConnection(sent);
        var isMember = FirstFrame(sent) is { ClusterId: Cluster, Discovery: null };
        try
        {
            var isHttp = false;
            var handler = new PeerConnectionHandler(endpoint, NullLogger<PeerConnectionHandler>.Instance);
            handler.ServeAsync(connection.Context, _ => Task.FromResult(isHttp = true)).GetAwaiter().GetResult();
            consensus.TickRepeatedly();
            var replies = Decode(connection.ReadOutput(), PeerReply.Parser);
            if (consensus.Received > 0 && !isMember)
                throw new FuzzFindingException("a message of another cluster was delivered");
            return isHttp ? "rejected (other protocol)"
                : replies is [] ? "rejected (no frame)"
                : replies[^1].Rejection is { } rejection ? $"rejected ({rejection.Reason})"
                : replies[^1].Members is not null ? "accepted (discovery)"
                : isMember ? "accepted" : throw new FuzzFindingException("a frame of another cluster was accepted");
        }
        catch (InvariantViolationException) when (isMember)
        {
            return "stopped the member after an invalid message from a trusted member";
        }
        finally
        {
            transport.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
    }

    private static PeerFrame Hello(params Message[] messages) =>
        new() { ClusterId = Cluster, From = 2, To = 1, Messages = { messages.Select(MessageMapping.ToWire) } };

    private static PeerFrame? FirstFrame(byte[] sent)
    {
        try
        {
            return sent.AsSpan().StartsWith(PeerConnection.Preface)
                ? Decode(sent[PeerConnection.Preface.Length..], PeerFrame.Parser, countMax: 1).FirstOrDefault()
                : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static List<T> Decode<T>(byte[] data, MessageParser<T> parser, int countMax = int.MaxValue)
        where T : IMessage<T>
    {
        var frames = new List<T>();
        for (var rest = data.AsSpan(); rest.Length >= sizeof(uint) && frames.Count < countMax;)
        {
            var length = BinaryPrimitives.ReadUInt32BigEndian(rest);
            rest = rest[sizeof(uint)..];
            if (length > rest.Length)
                break;
            if (length > 0)
                frames.Add(parser.ParseFrom(rest[..(int)length]));
            rest = rest[(int)length..];
        }

        return frames;
    }

    private static byte[] Encode(PeerFrame? frame)
    {
        var bytes = frame?.ToByteArray() ?? [];
        return [.. EncodeLength(bytes), .. bytes];
    }

    private static byte[] EncodeLength(byte[] bytes)
    {
        var length = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(length, (uint)bytes.Length);
        return length;
    }

    private static Message Create(MessageKind kind) => new() { Kind = kind, From = new(2), To = new(1), Term = new(3) };

    private sealed class NoSnapshots : ISnapshotReceiver
    {
        public IReceivedSnapshot Begin() => throw new InvalidDataException("this target does not accept snapshots");
    }

    /// <summary>A consensus module whose writes and commands complete immediately.</summary>
    private sealed class TestConsensus
    {
        private readonly ConsensusModule _consensus;

        /// <param name="role">0: follower, 1: candidate, 2: leader.</param>
        public TestConsensus(int role)
        {
            LogEntry[] entries = [.. new ulong[] { 1, 1, 2, 2, 3 }.Select((term, i) =>
                new LogEntry(new(new(term), new((ulong)i + 1)), EntryKind.Command, new byte[] { (byte)i }))];
            _consensus = new(
                new() { Id = new(1), Random = _ => 0 },
                new(new(new(3), MemberId.None, new(3)), EntryId.Zero, entries, new(2), new([new(1), new(2), new(3)], [])));
            ProcessOutput();
            if (role == 0)
                return;
            _consensus.Campaign();
            ProcessOutput();
            _consensus.Receive(Create(MessageKind.PreVoteResponse) with { Term = new(4) });
            ProcessOutput();
            if (role == 2)
                _consensus.Receive(Create(MessageKind.VoteResponse) with { Term = new(4) });
            ProcessOutput();
        }

        public int Received { get; private set; }

        public void Receive(Message message)
        {
            Received++;
            _consensus.Receive(message);
            ProcessOutput();
        }

        /// <summary>Advances the clock, because an invalid message may cause an error only later.</summary>
        public void TickRepeatedly()
        {
            for (var tick = 0; tick < 50; tick++)
            {
                _consensus.Tick();
                ProcessOutput();
            }
        }

        private void ProcessOutput()
        {
            while (_consensus.HasOutput)
            {
                var output = _consensus.TakeOutput();
                if (output.InstallSnapshot is not null)
                    throw new FuzzFindingException("the member installs a snapshot whose data it has not received");
                if (output.PersistSequence > 0)
                    _consensus.Persisted(output.PersistSequence);
                if (output.Committed.Count > 0)
                    _consensus.Applied(output.Committed[^1].Id.Index);
            }
        }
    }
}
