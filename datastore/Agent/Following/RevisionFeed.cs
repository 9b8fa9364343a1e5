// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Reading;
using Raft.KeyValue.Requests;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Following;

/// <summary>Fills a queue with all revisions of the source. It ends only if the source rejects it, or lacks a revision.</summary>
internal sealed class RevisionFeed : IAsyncDisposable
{
    private const string Activity = "watch the source";

    private readonly CancellationTokenSource _ended = new();
    private readonly RevisionWatch _watch;
    private readonly Task _running;
    private volatile ResponseHeader _header;

    /// <param name="state">Identifies the source.</param>
    /// <param name="from">The first revision. The standby has it already.</param>
    public RevisionFeed(SourceCluster source, SourceState state, long from, Findings findings, Spool? spool = null)
    {
        (Queue, _header) = (new(spool, source.Time), state.Header);
        _watch = new(source.Members, KeyInterval.All, from, ReadHeaderAsync, _ended.Token)
        {
            AvoidsFragments = state.IsEtcd,
            PartMax = (RequestShape.FewSourceChanges, RevisionQueue.BatchBytes),
            Retry = findings.RetryOf(Activity),
        };
        _running = Task.Run(() => RunAsync(from, findings));

        async Task<ResponseHeader> ReadHeaderAsync(CancellationToken stop) =>
            _header = (await source.ReadAsync(state, stop)).Header;
    }

    public RevisionQueue Queue { get; }

    public bool IsConnected => _watch.IsConnected;

    /// <summary>As of the latest check of the watch.</summary>
    public long SourceRevision => _header.Revision;

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _running;
        _ended.Dispose();
    }

    private async Task RunAsync(long last, Findings findings)
    {
        try
        {
            await using (_watch)
            {
                while (true)
                {
                    var parts = await _watch.NextAsync();
                    if (_watch.IsConnected)
                        findings.NoteSuccess(Activity);
                    foreach (var part in parts)
                    {
                        // A raise skips revisions, and compacts the history before them.
                        if (part.Changes.Count > 0 && part.Revision > last + 1)
                            throw new HistoryCompactedException(part.Revision - 1, last + 1);
                        last = part.Changes.Count > 0 ? Math.Max(last, part.Revision) : last;
                        await Queue.AddAsync(part, _ended.Token);
                    }
                }
            }
        }
        catch (Exception error)
        {
            // The reader reports this failure, which replaces any earlier one.
            findings.Forget(Activity);
            Queue.Fail(error);
        }
    }
}
