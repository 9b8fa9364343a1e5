// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Raft.Consensus;
using Raft.Protocol.V1;
using Raft.Transport.Connections;
using Raft.Transport.Messages;
using Raft.Transport.Requests;
using Raft.Transport.Snapshots;
using Reason = Raft.Protocol.V1.Rejection.Types.Reason;

namespace Raft.Transport.Listening;

/// <summary>Serves one incoming peer connection: verifies the caller and dispatches its frames.</summary>
/// <param name="connection">The connection, with its preface already consumed.</param>
/// <param name="member">The member in this process, or null if none is running.</param>
/// <param name="timeout">How long to wait for the handshake, and for the caller to close a rejected connection.</param>
internal sealed class PeerSession(
    PeerConnection connection, PeerEndpoint.ServedMember? member, string address, TimeSpan timeout, ILogger logger)
{
    private static readonly TimeSpan RemovalCheckInterval = TimeSpan.FromSeconds(1);

    private readonly RequestHandler? _requests = member is null ? null : new(connection, member.Options, member.Inbox);
    private MemberId _from = MemberId.None;
    private bool _isVerified;

    /// <summary>
    /// Receives frames until the connection is closed. Invalid data closes the connection, but does not affect the member.
    /// </summary>
    /// <param name="preface">The preface that the caller has sent.</param>
    public async Task RunAsync(string preface)
    {
        try
        {
            await connection.RunAsync(
                stopped => _requests?.SendResponsesAsync(stopped) ?? Task.CompletedTask,
                () => ReceiveAsync(preface)).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or TimeoutException or ObjectDisposedException)
        {
            // The connection has failed, or this member is stopping.
        }
    }

    private async Task ReceiveAsync(string preface)
    {
        try
        {
            if (preface != PeerConnection.PrefaceText)
            {
                throw new PeerRejectedException(
                    Reason.UnsupportedVersion, $"this member supports {Printable(PeerConnection.PrefaceText)}, not {Printable(preface)}");
            }

            if (member is null)
            {
                throw new PeerRejectedException(Reason.NotRunning, "this member has not been started in a cluster");
            }

            await ServeAsync(member, _requests!).ConfigureAwait(false);
        }
        catch (Exception error) when (error is InvalidDataException or InvalidProtocolBufferException)
        {
            await RejectAsync(Reason.InvalidData, error.Message).ConfigureAwait(false);
        }
        catch (PeerRejectedException error)
        {
            await RejectAsync(error.Reason, error.Message).ConfigureAwait(false);
        }
    }

    private async Task ServeAsync(PeerEndpoint.ServedMember member, RequestHandler requests)
    {
        var (options, inbox, transport) = member;
        if (await ReadHelloAsync().ConfigureAwait(false) is not { } hello)
        {
            return;
        }

        if (hello.Discovery is not null)
        {
            var members = inbox.GetMembers();
            members.Started.AddRange(transport.KnownDirectories.Keys);
            await SendLastAsync(CreateReply(members: members)).ConfigureAwait(false);
            return;
        }

        _from = new(hello.From);
        Handshake.CheckCaller(hello, options, inbox);
        _isVerified = true;
        var reply = CreateReply();
        reply.Directories.Add(transport.KnownDirectories);
        await connection.WriteAsync(reply).ConfigureAwait(false);
        transport.NotifyConnected(_from);
        connection.Receiving = () => inbox.Receiving(_from);

        var receivedBytes = TransportMetrics.ReceivedBytes.With(_from);
        using var removalCheck = CloseAfterRemoval(inbox);
        using var snapshots = new IncomingSnapshots(_from, options, inbox, logger);
        for (PeerFrame? frame = hello; frame is not null; frame = await connection.ReadAsync(PeerFrame.Parser).ConfigureAwait(false))
        {
            Handshake.CheckNotRemoved(_from, inbox); // the caller can be removed while it is connected
            receivedBytes.Add(connection.ReadBytes);
            foreach (var message in frame.Messages)
            {
                Deliver(MessageMapping.FromWire(message), member);
            }

            requests.Execute(_from, frame.Requests, connection.Ended);
            if (frame.Snapshot is { } part && await snapshots.AddAsync(part, connection.Ended).ConfigureAwait(false))
            {
                await connection.WriteAsync(new PeerReply { SnapshotStored = true }).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Closes the connection if the caller has been removed. A learner does not campaign, so it may send only keepalives. It learns of
    /// its removal when it reconnects. Closing waits for one more interval, so that responses in flight can still be sent.
    /// </summary>
    private Timer CloseAfterRemoval(IPeerInbox inbox)
    {
        var wasRemoved = false;
        return new Timer(Check, state: null, RemovalCheckInterval, RemovalCheckInterval);

        void Check(object? state)
        {
            if (wasRemoved)
            {
                connection.Abort();
            }

            wasRemoved = inbox.IsRemoved(_from);
        }
    }

    private async Task<PeerFrame?> ReadHelloAsync()
    {
        using var closing = CloseAfterTimeout();
        return await connection.ReadAsync(PeerFrame.Parser, Handshake.FrameBytesMax).ConfigureAwait(false);
    }

    private void Deliver(Message message, PeerEndpoint.ServedMember member)
    {
        if (message.From != _from || message.To != member.Options.Self)
        {
            throw new InvalidDataException($"member {_from} sent a message from {message.From} to {message.To}");
        }

        if (message.Kind == MessageKind.SnapshotRequest)
        {
            // Reject a snapshot message that arrives without a snapshot. Otherwise, the consensus core would replace its log with a
            // snapshot whose data has not been received.
            throw new InvalidDataException($"member {_from} sent a snapshot request without a snapshot");
        }

        if (message.Kind == MessageKind.HeartbeatResponse)
        {
            member.Transport.RecordRoundTrip(_from);
        }

        member.Inbox.Receive(message);
    }

    private async Task RejectAsync(Reason reason, string message)
    {
        // The ID of an unverified caller must not be used as a metric label, because each label value creates a permanent series.
        TransportMetrics.ReceiveFailures.With(_isVerified ? _from : MemberId.None).Add(1);
        if (_from == MemberId.None)
        {
            TransportLog.RejectedConnection(logger, address, message);
        }
        else
        {
            TransportLog.RejectedPeer(logger, _from, message);
        }

        await SendLastAsync(CreateReply(new() { Reason = reason, Message = message })).ConfigureAwait(false);
    }

    /// <summary>Sends a final reply and waits for the caller to close the connection, so that the reply is not lost.</summary>
    private async Task SendLastAsync(PeerReply reply)
    {
        using var closing = CloseAfterTimeout();
        await connection.WriteAsync(reply).ConfigureAwait(false);
        await connection.DiscardAsync().ConfigureAwait(false);
    }

    private PeerReply CreateReply(Rejection? rejection = null, ClusterMembers? members = null)
    {
        var reply = new PeerReply { Rejection = rejection, Members = members };
        if (member is not null)
        {
            (reply.ClusterId, reply.MemberId, reply.DirectoryId) =
                (member.Options.ClusterId, member.Options.Self.Value, member.Options.DirectoryId);
            reply.Versions = PeerVersions.Own(member.Options);
            reply.History = member.Options.Histories.Own;
        }

        return reply;
    }

    private Timer CloseAfterTimeout() =>
        new(static connection => ((PeerConnection)connection!).Abort(), connection, timeout, Timeout.InfiniteTimeSpan);

    private static string Printable(string preface) =>
        new([.. preface.Trim().Select(static c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' ? c : '?')]);
}
