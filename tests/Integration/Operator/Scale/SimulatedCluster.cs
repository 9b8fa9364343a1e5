// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Operator.Host.Tests.Scale;

/// <summary>
/// A fake Raft cluster that responds to the operator's requests. It records requests that would be unsafe for a real cluster, and steps
/// that were executed more than once.
/// </summary>
internal sealed class SimulatedCluster(string name, Action changed)
{
    private readonly Lock _lock = new();

    /// <summary>The members, keyed by pod name. Like volumes, the entries survive pod restarts.</summary>
    private readonly Dictionary<string, Member> _members = [];
    private readonly HashSet<string> _initialized = [];
    private readonly HashSet<string> _running = [];
    private readonly List<string> _violations = [];
    private TaskCompletionSource _change = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ulong _id;
    private ulong _nextMember = 1000;
    private ulong _term = 1;
    private string? _leader;

    public string Name => name;

    public IReadOnlyList<string> Violations
    {
        get
        {
            lock (_lock)
                return [.. _violations];
        }
    }

    private IEnumerable<string> Voters => _members.Where(member => !member.Value.IsLearner).Select(member => member.Key);

    private IEnumerable<string> RunningVoters => Voters.Where(pod => _running.Contains(pod) && _initialized.Contains(pod));

    private int QuorumSize => Consensus.Quorum.Size(Voters.Count());

    public bool IsReady(string pod)
    {
        lock (_lock)
            return _leader is not null && _running.Contains(pod) && _initialized.Contains(pod);
    }

    public void StartPod(string pod) => Change(() => _running.Add(pod));

    /// <summary>Stops a pod that the operator or the StatefulSet controller has deleted.</summary>
    public void StopPod(string pod) => Change(() =>
    {
        var voters = Voters.Count();
        if (voters > 2 && RunningVoters.Contains(pod) && RunningVoters.Count() >= QuorumSize)
        {
            Require(RunningVoters.Count() - 1 >= QuorumSize, $"the restart of {pod} causes quorum loss");
            Require(_leader != pod, $"{pod} is restarted while it is the leader");
        }

        _running.Remove(pod);
    });

    public void Initialize(string pod, InitializeRequest request) => Change(() =>
    {
        if (_initialized.Contains(pod))
        {
            Require(_members.GetValueOrDefault(pod)?.ID == request.MemberId, $"{pod} was initialized again with another identity");
            return;
        }

        if (request.FormNewCluster)
        {
            Require(_id == 0, "a second cluster was created");
            _id = request.ClusterId;
            _members[pod] = new Member { ID = request.MemberId, PeerURLs = { UrlOf(pod) } };
        }
        else if (_members.GetValueOrDefault(pod)?.ID != request.MemberId)
        {
            throw new RpcException(new Status(StatusCode.FailedPrecondition, "the member was not added"));
        }

        _members[pod].Name = pod;
        _initialized.Add(pod);
    });

    public MemberListResponse List()
    {
        lock (_lock)
        {
            RequireLeader();
            return new MemberListResponse { Header = new ResponseHeader { ClusterId = _id }, Members = { _members.Values.Select(member => member.Clone()) } };
        }
    }

    public void Add(MemberAddRequest request) => Change(() =>
    {
        RequireLeader();
        var pod = new Uri(request.PeerURLs[0]).Host.Split('.')[0];
        Require(_members.Values.All(member => !member.IsLearner), $"{pod} was added while another member was a learner");
        Require(_members.TryAdd(pod, new Member { ID = _nextMember++, PeerURLs = { request.PeerURLs }, IsLearner = true }), $"{pod} was added twice");
    });

    public void Promote(ulong id) => Change(() =>
    {
        RequireLeader();
        var learner = _members.Values.First(member => member.ID == id);
        Require(learner.IsLearner, $"{learner.Name} was promoted twice");
        learner.IsLearner = false;
    });

    public void Remove(ulong id) => Change(() =>
    {
        RequireLeader();
        var pod = _members.First(member => member.Value.ID == id).Key;
        Require(!RunningVoters.Contains(pod), $"the running voter {pod} was removed");
        _members.Remove(pod);
    });

    public void MoveLeader(ulong id) => Change(() =>
    {
        _leader = _members.First(member => member.Value.ID == id).Key;
        _term++;
    });

    /// <summary>Returns a member's status and a task that completes on the next change.</summary>
    public (WatchStatusResponse Status, Task Change) GetStatus(string pod)
    {
        lock (_lock)
        {
            if (!_running.Contains(pod))
                throw new RpcException(new Status(StatusCode.Unavailable, $"{pod} is not running"));
            var response = new WatchStatusResponse { Identity = GetIdentity(pod) };
            if (_initialized.Contains(pod))
            {
                response.Term = _term;
                response.Leader = _leader is null ? 0 : _members[_leader].ID;
                response.CommitIndex = response.AppliedIndex = 100;
                response.QuotaBytes = 1 << 30;
                response.ClusterVersion = response.MaxClusterVersion = Protocol.ClusterVersion.Latest;
            }

            return (response, _change.Task);
        }
    }

    public IdentityResponse GetIdentity(string pod)
    {
        lock (_lock)
        {
            return _initialized.Contains(pod) && _members.TryGetValue(pod, out var member)
                ? new IdentityResponse
                {
                    State = IdentityResponse.Types.State.Initialized,
                    ClusterId = _id,
                    MemberId = member.ID,
                    Name = pod,
                    Version = "1",
                }
                : new IdentityResponse { State = IdentityResponse.Types.State.Awaiting, Name = pod, Version = "1" };
        }
    }

    private void Change(Action change)
    {
        TaskCompletionSource previous;
        lock (_lock)
        {
            change();
            UpdateLeader();
            (previous, _change) = (_change, new(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        previous.TrySetResult();
        changed();
    }

    private void UpdateLeader()
    {
        if (RunningVoters.Count() < QuorumSize)
        {
            _leader = null;
        }
        else if (_leader is null || !RunningVoters.Contains(_leader))
        {
            _leader = RunningVoters.Order(StringComparer.Ordinal).First();
            _term++;
        }
    }

    private void Require(bool condition, string violation)
    {
        if (!condition)
            _violations.Add($"{name}: {violation}");
    }

    private void RequireLeader()
    {
        if (_leader is null)
            throw new RpcException(new Status(StatusCode.Unavailable, "etcdserver: no leader"));
    }

    private string UrlOf(string pod) => $"https://{pod}.{name}-peers.{Namespace}.svc:2380";

    public required string Namespace { get; init; }
}
