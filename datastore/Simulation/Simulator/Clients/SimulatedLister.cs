// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Serving.Watching;
using Raft.Simulation.Checks;
using Raft.Simulation.Members;
using Raft.World;

namespace Raft.Simulation.Clients;

/// <summary>
/// A client that lists a range and then watches it from the revision in the header, as a Kubernetes cache does. Each list has a random
/// form, and each page and watch can go to another member.
/// </summary>
internal sealed class SimulatedLister(ClusterUnderTest cluster, SeededRandom random)
{
    private const int WatchMsMax = 500;
    private const int PageKeysMax = 4;

    private static readonly (string Key, string End)[] Ranges = [("\0", "\0"), ("k", "x"), ("w", "x")];

    private readonly ClientConnection _connection = new(cluster, random, isSticky: false);
    private bool _hasListedAfterRecovery;

    private enum Form
    {
        /// <summary>One response, whose length is announced before its first part.</summary>
        Range,

        /// <summary>Several such responses with a limit, at the revision of the first.</summary>
        Pages,

        /// <summary>Parts without a length, as for RangeStream and the JSON gateway.</summary>
        Stream,
    }

    /// <summary>Whether the client has listed and then watched during recovery.</summary>
    public bool IsDone { get; private set; }

    /// <summary>The number of complete lists.</summary>
    public int Lists { get; private set; }

    public void Begin() => Soon(List);

    private void List()
    {
        var (form, (key, end)) = (random.Pick(Enum.GetValues<Form>()), random.Pick(Ranges));
        var request = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8(key),
            RangeEnd = ByteString.CopyFromUtf8(end),
            Limit = form == Form.Pages ? random.Between(1, PageKeysMax) : 0,
        };
        Read(form, request, new ListChecker(cluster.Reference, request, oldestRevision: cluster.Checker.KnownRevision));
    }

    private void Read(Form form, RangeRequest request, ListChecker cache)
    {
        var knownBefore = cluster.Checker.KnownRevision;
        _connection.Call(
            _ => new ListCall(cluster, _connection.Member!, random).RunAsync(request, measures: form != Form.Stream),
            result =>
            {
                cache.Member = _connection.Member?.Id;
                if (result.Response is not RangeResponse page)
                {
                    cache.OnError(result.Error!);
                    Restart(result.Error!.Message);
                    return;
                }

                cluster.Trace.Note(cache.Member, $"lister: {form} of {page.Kvs.Count} keys at revision {page.Header.Revision}");
                cluster.Checker.CheckResponse("a list", knownBefore, page.Header.Revision, cache.Member);
                cache.OnPage(request, page);
                if (page.More)
                {
                    var next = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
                    Soon(() => Read(form, new(request) { Key = next, Revision = cache.Revision }, cache));
                    return;
                }

                (Lists, _hasListedAfterRecovery) = (Lists + 1, cluster.IsHealing);
                Soon(() => Watch(cache));
            },
            (_, reason) => Restart(reason));
    }

    private void Watch(ListChecker cache)
    {
        var member = random.Pick(ClientConnection.Known(cluster));
        var (incarnation, channel) = (member.Incarnation, member.Node?.Watches.OpenChannel(static () => { }));
        channel?.Create(cache.ToWatchRequest());
        channel?.RequestProgress();
        cluster.Scheduler.Schedule(random.Between(1, WatchMsMax), () =>
        {
            cache.Member = member.Id;
            var canResume = channel is null || member.Incarnation != incarnation || TakeEvents(channel, cache);
            channel?.Dispose();
            cache.CheckCache();
            IsDone = _hasListedAfterRecovery;
            if (!IsDone)
                Soon(canResume && !cluster.IsHealing && random.Below(2) == 0 ? () => Watch(cache) : List);
        });
    }

    /// <summary>Returns false if a compaction has canceled the watch.</summary>
    private static bool TakeEvents(WatchChannel channel, ListChecker cache)
    {
        while (channel.TryTake(out var message))
        {
            if (message.IsCanceled)
                return false;
            if (!message.IsCreated)
                cache.OnEvents(message);
        }

        return true;
    }

    private void Restart(string reason)
    {
        cluster.Trace.Note(_connection.Member?.Id, $"lister: {reason}");
        _connection.Disconnect();
        Soon(List);
    }

    private void Soon(Action next) => cluster.Scheduler.Schedule(random.Between(1, 100), next);
}
