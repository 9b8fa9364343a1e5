// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Grpc.Core;
using Raft.Consensus;
using Raft.Node;
using Raft.Protocol.V1;

namespace Raft.Server.Api.Archiving;

/// <summary>
/// Sends committed entries to one caller of Archive/Follow. It polls the node, which does not know about the caller. A feed therefore does
/// not slow down writes and cannot delay log compaction.
/// </summary>
/// <param name="authorizeAsync">Throws if the caller has lost its permission since the call started.</param>
internal sealed class LogFeed(
    ArchiveCall call, IServerStreamWriter<FollowResponse> responses, Func<ValueTask> authorizeAsync, TimeProvider time)
{
    private const int MessageBytesMax = 1 << 20;
    private const int EntryOverheadBytes = 24;

    /// <summary>The polling interval. It is short, so that the entries are still in memory even under full load.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan ConfirmationInterval = TimeSpan.FromSeconds(1);

    private readonly Node.Node _node = call.Member.Node;

    public async Task RunAsync(LogIndex next)
    {
        var confirmation = ConfirmAsync(TimeSpan.Zero);
        var commit = LogIndex.Max((await confirmation).Index, _node.Status.Consensus.Commit);
        if (next.Value == 0 || next > commit.Next)
        {
            throw new RpcException(new Status(
                StatusCode.InvalidArgument, $"raftserver: start_index must be between 1 and {commit.Next.Value}, got {next.Value}"));
        }

        using var timer = new PeriodicTimer(PollInterval, time);
        do
        {
            // Keep sending entries while a confirmation is pending. Otherwise, they could be compacted before they are sent.
            (LogIndex Index, long UnixMs) confirmed = default;
            if (confirmation.IsCompleted)
            {
                confirmed = await confirmation;
                confirmation = ConfirmAsync(ConfirmationInterval);
            }

            // An entry is sent only once it is applied, because an earlier one may take the caller's access away.
            commit = LogIndex.Max(commit, LogIndex.Max(confirmed.Index, _node.Status.Consensus.Applied));
            if (next <= commit || confirmed.UnixMs != 0)
            {
                await SendAsync(next, commit, confirmed.UnixMs);
                next = commit.Next;
            }
        }
        while (await timer.WaitForNextTickAsync(call.Ended));
    }

    private async Task SendAsync(LogIndex next, LogIndex commit, long completeUnixMs)
    {
        do
        {
            var (previous, entries) = await _node.ReadLogAsync(next, commit, MessageBytesMax)
                ?? await _node.ReadSpareLogAsync(next)
                ?? throw Compacted(next);
            var (term, position) = (previous.Term, 0);
            do
            {
                await authorizeAsync();
                var response = new FollowResponse
                {
                    ClusterId = call.Member.Identity.ClusterId,
                    PreviousTerm = term.Value,
                    CommitIndex = commit.Value,
                };
                for (var bytes = 0; bytes < MessageBytesMax && position < entries.Count && next <= commit; next = next.Next)
                {
                    var entry = entries[position++];
                    response.Entries.Add(entry.ToWire());
                    (term, bytes) = (entry.Id.Term, bytes + entry.Data.Length + EntryOverheadBytes);
                }

                response.CompleteUnixMs = next > commit ? completeUnixMs : 0;
                await call.SendAsync(responses, response);
            }
            while (position < entries.Count && next <= commit);
        }
        while (next <= commit);
    }

    /// <summary>
    /// Returns an index that covers every write acknowledged before the returned time. Without it, the caller could not distinguish an
    /// idle cluster from a partitioned member.
    /// </summary>
    private async Task<(LogIndex Index, long UnixMs)> ConfirmAsync(TimeSpan delay)
    {
        await Task.Delay(delay, time, call.Ended);
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        return (await _node.ReadBarrierAsync(), now);
    }

    private RpcException Compacted(LogIndex index)
    {
        // The status may not reflect the compaction yet.
        var first = LogIndex.Max(index, _node.Status.Consensus.LastDiscarded).Next.Value;
        return new RpcException(
            new Status(StatusCode.OutOfRange, $"raftserver: log entry {index.Value} has been compacted; the log starts at index {first}"),
            new Metadata { { "raft-first-index", first.ToString(CultureInfo.InvariantCulture) } });
    }
}
