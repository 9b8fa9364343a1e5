// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Logs.Audit;
using Raft.Transport;

namespace Raft.Server.Upkeep.Corruption;

/// <summary>
/// Detects corruption by comparing hashes of the members' data. A starting member checks itself before it serves clients, and the leader
/// checks all members periodically (etcd: <c>--initial-corrupt-check</c> and <c>--corrupt-check-time</c>).
/// </summary>
internal sealed class CorruptionCheck(
    Node.Node node, OwnActions actions, StateHashing hashing, PeerTransport transport, ulong self, ILogger logger)
{
    /// <summary>The minimum pause after a check, as a multiple of its duration, so that large stores are checked less often.</summary>
    private const int PauseFactor = 20;

    /// <summary>The revision of an empty store.</summary>
    private const long EmptyRevision = 1;

    /// <summary>
    /// Maximum size of a store that is checked at startup, in bytes. Peers cannot hash a larger store within <see cref="StartTimeout"/>, so
    /// the check would only delay the start.
    /// </summary>
    private const long StartStoreBytesMax = 1L << 30;

    /// <summary>
    /// How long to wait for the peers' hashes at startup. The timeout is long enough to hash several hundred thousand keys; larger stores
    /// are left to the periodic check. Without the timeout, a restart with ten million keys took twenty seconds longer.
    /// </summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan BackgroundTimeout = TimeSpan.FromMinutes(30);

    private long _checks;
    private long _found;

    /// <summary>Number of checks that this member has completed as the leader.</summary>
    public long Checks => Interlocked.Read(ref _checks);

    /// <summary>Number of completed checks that found a mismatch.</summary>
    public long Found => Interlocked.Read(ref _found);

    /// <summary>Compares this member's data with the data on every peer that responds in time.</summary>
    /// <param name="storeBytes">The size of the live data in this member's store.</param>
    /// <exception cref="CannotStartException">This member's data may be corrupt.</exception>
    public async Task CheckBeforeServingAsync(long storeBytes, CancellationToken cancellation)
    {
        if (storeBytes > StartStoreBytesMax)
        {
            logger.InitialCheckSkipped(storeBytes, StartStoreBytesMax);
            return;
        }

        using var view = node.Store.OpenView();
        if (view.Revision <= EmptyRevision)
        {
            return;
        }

        // The peers have usually reached this member's revision, so it can hash while they do.
        using var unneeded = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (range, ownHashes) = (StateHashing.GetRange(view), new Dictionary<HashRange, uint>());
        var ownHash = hashing.HashAsync(view, range, isThrottled: false, unneeded.Token);
        var responses = await RequestHashesAsync(view, linearizable: false, StartTimeout, cancellation);
        if (responses.Any(response => range.Intersect(GetRange(response)) == range))
        {
            ownHashes.Add(range, await ownHash);
        }

        await unneeded.CancelAsync();
        await ((Task)ownHash).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var comparisons = await CompareAsync(view, responses, ownHashes, isThrottled: false, cancellation);
        var differences = Describe(comparisons);
        if (!CorruptionVerdict.CanServe(comparisons))
        {
            throw new CannotStartException(
                $"The data on this member ({new MemberId(self)}) differs from that of other members and may be corrupt: {differences}. "
                + "`etcdctl endpoint hashkv --cluster` shows which members agree; replace only those that differ from the majority. "
                + "--initial-corrupt-check=false starts the member without this check.")
            {
                // Report the data as damaged only if a majority agrees on a different hash. Otherwise, this member's data may be correct.
                IsDataDamaged = CorruptionVerdict.FindCorruptMembers(self, comparisons).Contains(self),
            };
        }

        if (differences.Length > 0)
        {
            logger.PeersDiffer(differences);
        }

        logger.CheckedAtStart(view.Revision, comparisons.Count, node.Members.Count - 1);
    }

    /// <summary>Checks all members periodically while this member is the leader. Runs until canceled.</summary>
    public async Task RunAsync(TimeSpan interval, CancellationToken stop)
    {
        var pause = interval;
        while (true)
        {
            await Task.Delay(pause, stop);
            pause = interval;
            if (!node.Status.IsLeader)
            {
                continue;
            }

            var started = Stopwatch.GetTimestamp();
            try
            {
                await CheckAllAsync(stop);
            }
            catch (Exception error) when (!stop.IsCancellationRequested)
            {
                logger.CorruptionCheckFailed(error.Message);
            }

            var minimum = Stopwatch.GetElapsedTime(started) * PauseFactor;
            pause = minimum > interval ? minimum : interval;
        }
    }

    private async Task CheckAllAsync(CancellationToken stop)
    {
        using var view = node.Store.OpenView();
        var before = StateHashing.GetRange(view);
        var responses = await RequestHashesAsync(view, linearizable: true, BackgroundTimeout, stop);
        await node.ReadBarrierAsync().WaitAsync(stop);
        HashRange after;
        using (var latest = node.Store.OpenView())
        {
            after = StateHashing.GetRange(latest);
        }

        var impossible = responses
            .Where(response => CorruptionVerdict.IsImpossible(before, after, GetRange(response), response.Linearizable))
            .ToList();
        var comparisons = await CompareAsync(view, [.. responses.Except(impossible)], ownHashes: [], isThrottled: true, stop);
        List<ulong> corrupt =
        [
            .. impossible.Select(static response => response.MemberId),
            .. CorruptionVerdict.FindCorruptMembers(self, comparisons),
        ];
        Interlocked.Increment(ref _checks);
        if (corrupt.Count == 0)
        {
            logger.MembersAgree(1 + responses.Count, before.Revision);
            return;
        }

        Interlocked.Increment(ref _found);
        foreach (var response in impossible)
        {
            logger.ImpossibleRevisions(
                new MemberId(response.MemberId).ToString(), response.Revision, response.CompactRevision, after.Revision,
                after.CompactedRevision);
        }

        foreach (var member in corrupt)
        {
            await RaiseAlarmAsync(member, Describe(comparisons));
        }
    }

    private async Task RaiseAlarmAsync(ulong member, string differences)
    {
        logger.CorruptionFound(
            member == CorruptionVerdict.UnknownMember ? "an unknown member" : $"member {new MemberId(member)}", differences);
        using (var view = node.Store.OpenView())
        {
            if (view.Alarms(AlarmType.Corrupt).Any(alarm => alarm.MemberID == member))
            {
                return;
            }
        }

        await actions.RaiseAlarmAsync(AlarmType.Corrupt, member);
    }

    /// <summary>Requests hashes from all peers. Peers that do not respond in time are omitted from the result.</summary>
    private async Task<IReadOnlyList<StateHashResponse>> RequestHashesAsync(
        StoreView view, bool linearizable, TimeSpan timeout, CancellationToken cancellation)
    {
        var request = new StateHashRequest
        {
            Revision = view.Revision,
            CompactRevision = view.CompactedRevision,
            Linearizable = linearizable,
        };
        var responses = await Task.WhenAll(node.Members.Where(member => member.ID != self).Select(async member =>
        {
            var (response, problem) = await transport.StateHashAsync(new MemberId(member.ID), request, timeout, cancellation);
            if (response is null)
            {
                logger.MemberSkipped(new MemberId(member.ID).ToString(), problem);
            }

            return response;
        }));
        return [.. responses.OfType<StateHashResponse>()];
    }

    /// <summary>
    /// Computes this member's hash for the revision range in each response. Usually all ranges are equal, so only one hash is computed.
    /// </summary>
    /// <param name="ownHashes">The hashes that have already been computed.</param>
    private async Task<IReadOnlyList<HashComparison>> CompareAsync(
        StoreView view, IReadOnlyList<StateHashResponse> responses, Dictionary<HashRange, uint> ownHashes, bool isThrottled,
        CancellationToken cancellation)
    {
        var comparisons = new List<HashComparison>();
        foreach (var response in responses)
        {
            var range = StateHashing.GetRange(view).Intersect(GetRange(response));
            if (range.IsEmpty)
            {
                logger.MemberSkipped(
                    new MemberId(response.MemberId).ToString(),
                    "one member has compacted revisions that the other member has not reached yet");
                continue;
            }

            if (!ownHashes.TryGetValue(range, out var ownHash))
            {
                ownHash = await hashing.HashAsync(view, range, isThrottled, cancellation);
                ownHashes.Add(range, ownHash);
            }

            comparisons.Add(new(response.MemberId, range, response.Hash, ownHash));
        }

        return comparisons;
    }

    private static HashRange GetRange(StateHashResponse response) => new(response.Revision, response.CompactRevision);

    private static string Describe(IReadOnlyList<HashComparison> comparisons) => string.Join(
        ", ",
        comparisons.Where(comparison => !comparison.IsEqual).Select(comparison =>
            $"member {new MemberId(comparison.Member)} has hash {comparison.OtherHash:x8} at revision {comparison.Range.Revision} "
            + $"(compacted at {comparison.Range.CompactedRevision}) but this member has {comparison.OwnHash:x8}"));
}
