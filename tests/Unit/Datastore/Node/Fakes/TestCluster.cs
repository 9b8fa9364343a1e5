// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Protocol.Etcd;

namespace Raft.Node.Tests.Fakes;

/// <summary>
/// A cluster that runs on the test thread. Time passes only when the test calls <see cref="Tick"/>, so every run is the same.
/// </summary>
internal sealed class TestCluster
{
    private const int StepsMax = 100_000;

    private readonly Dictionary<MemberId, TestMember> _members = [];
    private readonly Random _random = new(1);
    private readonly Func<NodeOptions, NodeOptions> _configure;
    private ulong _lastNewId = 100;
    private long _now = 1_700_000_000_000;

    /// <summary>Starts a cluster without a leader. The IDs of the members are 1, 2, ...</summary>
    /// <param name="members">The number of members.</param>
    /// <param name="configure">Changes the default settings.</param>
    public TestCluster(int members = 3, Func<NodeOptions, NodeOptions>? configure = null)
    {
        // Clear the test runner's synchronization context, which would run continuations on other threads.
        SynchronizationContext.SetSynchronizationContext(null);
        _configure = configure ?? (static options => options);
        Network = new TestNetwork(id => _members.GetValueOrDefault(id));
        var initial = Enumerable.Range(1, members).Select(id => Describe((ulong)id)).ToList();
        foreach (var description in initial)
        {
            var member = Add(new MemberId(description.ID));
            InitialState.WriteAsync(member.State, initial).GetAwaiter().GetResult();
            member.Start();
        }
    }

    public TestNetwork Network { get; }

    /// <summary>The members whose node is running and has not failed.</summary>
    public IEnumerable<TestMember> Running => _members.Values.Where(member => member is { IsRunning: true, Failure: null });

    public TestMember this[ulong id] => _members[new MemberId(id)];

    /// <summary>The leader with the highest term.</summary>
    public TestMember Leader => Running.Where(member => member.Status.IsLeader).MaxBy(member => member.Status.Consensus.Term)
        ?? throw new InvalidOperationException("There is no leader.");

    public TestMember Follower => Running.First(member => !member.Status.IsLeader && !member.Status.IsLearner);

    public IEnumerable<TestMember> Followers => Running.Where(member => !member.Status.IsLeader);

    public static Member Describe(ulong id) => new() { ID = id, Name = $"m{id}", PeerURLs = { $"http://m{id}:2380" } };

    /// <summary>Adds a member with an empty log and an empty store, but does not start it.</summary>
    public TestMember Add(MemberId id)
    {
        var options = new NodeOptions
        {
            Consensus = new ConsensusOptions { Id = id, Random = _random.Next },
            NewMemberId = () => ++_lastNewId,
            RunsContinuationsInline = true,
            UnixTimeMs = () => _now,
        };
        return _members[id] = new TestMember(this, _configure(options));
    }

    /// <summary>Makes a member the leader.</summary>
    public TestCluster Elect(ulong leader = 1)
    {
        this[leader].Node.Campaign();
        Settle();
        Assert.True(this[leader].Status.IsLeader);
        return this;
    }

    /// <summary>Runs all members and delivers all messages until there is nothing left to do before the next tick.</summary>
    public void Settle()
    {
        for (var step = 0; Step(); step++)
            Assert.True(step < StepsMax, "the cluster must become idle between two ticks");
    }

    public void Tick(int ticks = 1)
    {
        for (; ticks > 0; ticks--)
        {
            _now += 100;
            foreach (var member in Running.ToList())
                member.Node.Tick();
            Settle();
        }
    }

    public void TickUntil(Func<bool> condition, int ticksMax = 200)
    {
        for (var tick = 0; !condition(); tick++)
        {
            Assert.True(tick < ticksMax, $"the condition must hold within {ticksMax} ticks");
            Tick();
        }
    }

    /// <summary>Returns the result of a request that must complete before the next tick.</summary>
    public T Complete<T>(Task<T> request)
    {
        Settle();
        Assert.True(request.IsCompleted, "the request must complete without a tick");
        return request.GetAwaiter().GetResult();
    }

    /// <summary>Returns the exception of a request that must be rejected before the next tick.</summary>
    public RequestRejectedException GetRejection(Task request)
    {
        Settle();
        Assert.True(request.IsCompleted, "the request must complete without a tick");
        return Assert.IsType<RequestRejectedException>(request.Exception?.InnerException);
    }

    /// <summary>Checks that all running members have the same applied index and the same state.</summary>
    public void AssertSameState()
    {
        Tick(2);
        var states = Running.Select(member => (member.Status.Consensus.Applied, member.Fingerprint())).Distinct().ToList();
        Assert.Single(states);
    }

    private bool Step()
    {
        var hasWorked = false;
        foreach (var member in Running.ToList())
        {
            hasWorked |= member.Node.RunIteration();
            hasWorked |= member.IsRunning && member.Log.Sync();
        }

        return Network.Deliver() || hasWorked;
    }
}
