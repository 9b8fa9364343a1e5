// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;
using Raft.World;
using Raft.World.Checks;

namespace Raft.Simulation.Members;

/// <summary>
/// Serves one list, as the server does for a slow client: it reads ahead, discards parts, waits, and releases its view. Writes, compactions
/// and snapshots can therefore happen between any two parts.
/// </summary>
internal sealed class ListCall(ClusterUnderTest cluster, SimulatedMember member, SeededRandom random)
{
    private const int PauseMsMax = 150;

    private readonly Node.Node _node = member.Node!;
    private long _lastViewRevision;

    /// <summary>Returns the parts as one response. Never completes if the member crashes.</summary>
    /// <param name="measures">Whether the response announces its length.</param>
    public async Task<CommandResult> RunAsync(RangeRequest request, bool measures)
    {
        await _node.ReadBarrierAsync().ConfigureAwait(false);
        using var list = new RangeList(OpenView, request, partBytesMax: cluster.Settings.ListPartBytes);
        var (response, announced) = (new RangeResponse(), 0L);
        for (ListPart? sent = null; sent?.Tail is null;)
        {
            var parts = new List<ListPart>();
            var (error, bytes) = list.Scan(sent?.Next ?? default, part => ReadsAhead(parts, part), measures && sent is null);
            if (error is not null)
                return new CommandResult(null, error);

            announced += bytes;
            foreach (var part in parts.Take(random.Between(1, parts.Count)))
            {
                await PauseAsync().ConfigureAwait(false);
                list.Fill(sent = part);
                response.MergeFrom(part.Bytes.Span);
                response.MergeFrom(part.Tail);
            }

            parts.ForEach(static part => part.Dispose());
            if (random.Below(2) == 0)
                list.ReleaseView();
        }

        SafetyChecker.Verify(
            !measures || announced == response.CalculateSize(), SafetyRule.List,
            $"a list announces {announced} bytes, but has {response.CalculateSize()}", member.Id);
        response.Header = new() { Revision = cluster.Components.ListRevision(list, _lastViewRevision) };
        return new CommandResult(response, null);
    }

    private bool ReadsAhead(List<ListPart> parts, ListPart scanned)
    {
        parts.Add(scanned);
        return random.Below(2) == 0;
    }

    private StoreView OpenView()
    {
        var view = _node.Store.OpenView();
        _lastViewRevision = view.Revision;
        return view;
    }

    private Task PauseAsync()
    {
        var paused = new TaskCompletionSource();
        member.After(random.Between(1, cluster.IsHealing ? 5 : PauseMsMax), paused.SetResult);
        return paused.Task;
    }
}
