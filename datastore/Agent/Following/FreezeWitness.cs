// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Grpc.Net.Client;
using Raft.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>
/// Knows whether the agent has watched a frozen etcd without a gap. Anyone can disarm the alarm, and a stopped etcd cannot be asked
/// whether it has accepted writes since. So this knowledge is never stored: another process has to check etcd itself. Thread-safe.
/// </summary>
/// <remarks>
/// A check of the freeze needs a quorum. The watch continues without checks once half of the members have closed their connections,
/// which leaves no quorum. Silence shows nothing, because the members may be running behind a broken network.
/// </remarks>
internal sealed class FreezeWitness(SourceCluster source) : IDisposable
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The longest time without a check. It covers the elections while the members stop one after the other.</summary>
    private static readonly TimeSpan GapMax = TimeSpan.FromMilliseconds(StandbyState.SilenceMs);

    /// <summary>If the probes pause for longer while etcd is running, the agent itself was suspended.</summary>
    private static readonly TimeSpan AbsenceMax = 2 * ProbeTimeout;

    private readonly Lock _lock = new();
    private readonly Dictionary<Uri, Probed> _members = [];
    private long? _watchedAt;
    private long _presentAt;

    public bool IsWatched
    {
        get
        {
            lock (_lock)
                return _watchedAt is { } timestamp && source.Time.GetElapsedTime(timestamp) < GapMax;
        }
    }

    /// <summary>Whether at least half of the members that have ever responded have stopped.</summary>
    public bool HasLostQuorum
    {
        get
        {
            lock (_lock)
            {
                var closed = _members.Values.Count(static member => member.IsRunning == false);
                return closed > 0 && closed >= _members.Values.Count(static member => member.IsRunning == true);
            }
        }
    }

    /// <param name="startedAt">The timestamp from before a check that has found the source frozen and unchanged.</param>
    /// <param name="member">The member that has answered. It may stop before any probe has reached it.</param>
    public void NoteCheck(long startedAt, MemberChannel member)
    {
        lock (_lock)
        {
            (_watchedAt, _presentAt) = (startedAt, Math.Max(_presentAt, startedAt));
            Add([member]).Find(known => known.Member.Url == member.Url)!.IsRunning ??= true;
        }
    }

    /// <summary>Also probes these members, because the given endpoints may omit some.</summary>
    public void Include(IEnumerable<MemberChannel> others) => Add(others);

    /// <summary>Asks all members. Returns the URL of one that responds, or null. Call it several times per second.</summary>
    public async Task<Uri?> ProbeAsync(ulong clusterId, CancellationToken stop)
    {
        var members = Add([]);
        var answers = await Task.WhenAll(members.Select(member => AskAsync(member.Channel, clusterId, stop)));
        lock (_lock)
        {
            var wasAbsent = !HasLostQuorum && source.Time.GetElapsedTime(_presentAt) > AbsenceMax;
            foreach (var (member, isRunning) in members.Zip(answers))
            {
                // A URL that has never responded may be wrong, or unreachable from here.
                if (isRunning == true || (isRunning == false && member.IsRunning is not null))
                    member.IsRunning = isRunning;
            }

            _presentAt = source.Time.GetTimestamp();
            _watchedAt = wasAbsent ? null : HasLostQuorum && IsWatched ? _presentAt : _watchedAt;
        }

        return members.Where((_, index) => answers[index] == true).FirstOrDefault()?.Member.Url;
    }

    public void Dispose()
    {
        foreach (var member in _members.Values)
            member.Channel.Dispose();
    }

    /// <summary>Returns whether a member of the source is running, or null if nothing shows that.</summary>
    private static async Task<bool?> AskAsync(GrpcChannel member, ulong clusterId, CancellationToken stop)
    {
        try
        {
            var status = await new Maintenance.MaintenanceClient(member)
                .StatusAsync(new(), deadline: DateTime.UtcNow + ProbeTimeout, cancellationToken: stop);
            return status.Header.ClusterId == clusterId;
        }
        catch (RpcException error) when (!stop.IsCancellationRequested)
        {
            return error.IsSilence() ? null : !error.IsMemberDown();
        }
    }

    private List<Probed> Add(IEnumerable<MemberChannel> advertised)
    {
        lock (_lock)
        {
            foreach (var member in source.Members.Members.Concat(advertised).Where(member => !_members.ContainsKey(member.Url)))
                _members[member.Url] = new(member);
            return [.. _members.Values];
        }
    }

    private sealed class Probed(MemberChannel member)
    {
        public MemberChannel Member => member;

        /// <summary>A login needs a quorum, and a refusal shows as well that the member is running.</summary>
        public GrpcChannel Channel { get; } = (member with { Login = null }).Open();

        /// <summary>Null until it has responded.</summary>
        public bool? IsRunning { get; set; }
    }
}
