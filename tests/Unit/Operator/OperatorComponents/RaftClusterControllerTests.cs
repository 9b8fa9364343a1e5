// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using k8s.Models;
using KubeOps.Abstractions.Builder;
using KubeOps.Abstractions.Reconciliation;
using KubeOps.KubernetesClient;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Raft.Operator.Api;
using Raft.Operator.Effects.Execution;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Effects.Status;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Extensions.Events;
using Raft.Operator.Extensions.LeaderElection;
using Raft.Operator.Extensions.Reconciliation;
using Raft.Operator.Host.Controllers;
using Raft.Operator.Host.Metrics;
using Raft.Operator.Host.Options;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;

namespace Raft.OperatorComponents.Tests;

/// <summary>Tests individual reconciliations with fakes that record the call order.</summary>
public sealed class RaftClusterControllerTests : IClusterObserver, IStepExecutor, IStatusWriter
{
    private readonly List<string> _calls = [];
    private readonly List<string> _steps = [];
    private readonly List<string> _eventTypes = [];
    private readonly FakeTimeProvider _time = new() { AutoAdvanceAmount = TimeSpan.FromMinutes(5) }; // every retry is due
    private readonly RaftClusterController _controller;
    private ClusterObservation? _cached = new();

    /// <summary>The resource that the API server returns after a step. If null, the caches never catch up with the step.</summary>
    private RaftCluster? _stored;
    private int _reads;
    private string? _stepError;
    private Exception? _observationError;

    public RaftClusterControllerTests()
    {
        var client = DispatchProxy.Create<IKubernetesClient, PatchRecorder>();
        ((PatchRecorder)client).Patched = patch => _calls.Add(patch);
        ((PatchRecorder)client).Read = () =>
        {
            _reads++;
            return _stored;
        };
        var events = new ClusterEvents(new EventThrottle(
            (_, _, _, type, _) =>
            {
                _eventTypes.Add(type.ToString());
                return Task.CompletedTask;
            },
            // Time advances quickly, so that no event is dropped as a repeat.
            new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromMinutes(1) }));
        var leadership = new Leadership();
        leadership.Acquire();
        _controller = new RaftClusterController(
            client, this, this, this, new VolumeGuard(client), events,
            new ClusterMetrics(new(), () => true),
            new RetryBackoff(), new StepHistories(),
            new Watchdog(leadership, new OperatorSettingsBuilder().Build(), new(new(), NullLogger<Recoveries>.Instance), TimeProvider.System),
            new RolloutLimiter(client, new OperatorOptions(), TimeProvider.System), _time,
            NullLogger<RaftClusterController>.Instance);
    }

    /// <summary>
    /// The finalizer patch requires the observed resource version, which a status update changes. Under load, the status changes in each
    /// reconciliation. If the status were updated first, the API server would reject every patch, and no step would be executed.
    /// </summary>
    [Fact]
    public async Task Updates_the_finalizer_then_the_status_and_then_executes_the_step()
    {
        var result = await ReconcileAsync();

        Assert.True(result.IsSuccess);
        Assert.Equal(["""{"metadata":{"resourceVersion":"7","finalizers":["raft.io/volumes"]}}""", "status", "step"], _calls);
    }

    /// <summary>Every failure must specify a delay, because the published KubeOps packages would otherwise not retry it.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Retries_every_failure_with_exponential_backoff(bool throws)
    {
        if (throws)
            _observationError = new HttpRequestException("the API server is unreachable");
        else
            _stepError = "the API server returned 500";

        // After its third failure, a step has its own backoff, and the other steps must not wait for it.
        (double, double)[] delays = throws ? [(1, 2), (2, 4), (4, 8), (8, 16), (16, 32), (30, 60), (30, 60)] : [(1, 2), (2, 4), (1, 2), (1, 2)];
        foreach (var (minimum, maximum) in delays)
        {
            var result = await ReconcileAsync();
            Assert.False(result.IsSuccess);
            Assert.InRange(result.RequeueAfter!.Value.TotalSeconds, minimum, maximum);
        }

        (_stepError, _observationError) = (null, null);
        Assert.True((await ReconcileAsync()).IsSuccess);
    }

    [Fact]
    public async Task Does_nothing_until_the_caches_reflect_its_own_writes()
    {
        _cached = null;

        var result = await ReconcileAsync();

        Assert.True(result.IsSuccess);
        Assert.InRange(result.RequeueAfter!.Value.TotalSeconds, 1, 30);
        Assert.Empty(_calls);
    }

    /// <summary>Caches can be stale, so a pod must never be deleted based on cached state alone.</summary>
    [Fact]
    public async Task Replans_a_destructive_step_against_the_live_state()
    {
        var earlierPod = new PodView { Ordinal = 0, Name = "db-0", Uid = "pod", ClusterUid = "earlier" };
        var objects = new DesiredState(NewCluster());
        _cached = new ClusterObservation
        {
            Pods = [earlierPod],
            Objects = [objects.ServiceAccount, objects.PeerService, objects.ClientService, objects.DisruptionBudget(1, new KubernetesFeatures())],
            StatefulSet = objects.StatefulSet(3, objects.Template, objects.StorageSize),
        };
        Assert.IsType<Step.DeletePod>(Planner.Plan(new DesiredState(NewCluster()), _cached, DateTimeOffset.UtcNow).Step);

        Assert.True((await ReconcileAsync()).IsSuccess);

        Assert.Equal("live", _calls[0]);
        Assert.Equal(["CreateObject"], _steps);
    }

    [Fact]
    public async Task Executes_a_bounded_number_of_steps_in_one_reconciliation()
    {
        _stored = NewCluster();

        var result = await ReconcileAsync();

        Assert.Equal(16, _steps.Count);
        Assert.True(result.RequeueAfter > TimeSpan.Zero);
    }

    [Fact]
    public async Task Starts_a_new_reconciliation_if_the_spec_changes_between_two_steps()
    {
        _stored = NewCluster();
        _stored.Metadata.Generation = 2;

        var result = await ReconcileAsync();

        Assert.Single(_steps);
        Assert.Equal(TimeSpan.Zero, result.RequeueAfter);
    }

    [Fact]
    public async Task Creates_objects_without_reloading_an_unchanged_resource()
    {
        _stored = NewCluster();
        _stored.Metadata.Finalizers = [RaftClusterFinalizer.Identifier];

        await _controller.ReconcileAsync(_stored, TestContext.Current.CancellationToken);

        Assert.True(_steps.Count > 1);
        Assert.Equal(0, _reads);
    }

    [Fact]
    public async Task Publishes_a_warning_only_if_a_step_keeps_failing()
    {
        _stepError = "the learner has not caught up";

        for (var attempt = 0; attempt < 4; attempt++)
            await ReconcileAsync();

        Assert.Equal(["Normal", "Normal", "Normal", "Warning"], _eventTypes);
    }

    [Fact]
    public async Task Stops_repeating_steps_that_have_no_effect()
    {
        (_stored, _time.AutoAdvanceAmount) = (NewCluster(), TimeSpan.Zero);
        await ReconcileAsync();
        await ReconcileAsync();
        _steps.Clear();

        var result = await ReconcileAsync();

        Assert.Empty(_steps);
        Assert.InRange(result.RequeueAfter!.Value.TotalSeconds, 1, 30);
    }

    private Task<ReconciliationResult<RaftCluster>> ReconcileAsync() =>
        _controller.ReconcileAsync(NewCluster(), TestContext.Current.CancellationToken);

    private static RaftCluster NewCluster()
    {
        var cluster = new RaftCluster
        {
            Metadata = new V1ObjectMeta { Name = "db", NamespaceProperty = "default", Uid = "1", ResourceVersion = "7" },
        };
        cluster.Spec.Version = "v1";
        cluster.Spec.Storage.Retention.WhenDeleted = VolumeRetentionSpec.Delete;
        cluster.Spec.Tls.Enabled = false;
        return cluster;
    }

    Task<ClusterObservation?> IClusterObserver.ObserveAsync(
        RaftCluster cluster, ClusterObservation? previous, CancellationToken cancellationToken) => _observationError is null
        ? Task.FromResult(_cached)
        : Task.FromException<ClusterObservation?>(_observationError);

    Task<ClusterObservation> IClusterObserver.ObserveLiveAsync(RaftCluster cluster, CancellationToken cancellationToken)
    {
        _calls.Add("live");
        return Task.FromResult(new ClusterObservation());
    }

    Task<bool> IClusterObserver.WaitForCachesAsync(RaftCluster cluster, CancellationToken cancellationToken) =>
        Task.FromResult(_stored is not null);

    void IClusterObserver.CloseIdleConnections(RaftCluster cluster)
    {
    }

    Task<bool> IClusterObserver.AuditCachesAsync(RaftCluster cluster, CancellationToken cancellationToken) => Task.FromResult(true);

    bool IClusterObserver.IsWatched(RaftCluster cluster) => true;

    void IClusterObserver.Forget(RaftCluster cluster)
    {
    }

    Task<string?> IStepExecutor.ExecuteAsync(RaftCluster cluster, Step step, CancellationToken cancellationToken)
    {
        _calls.Add("step");
        _steps.Add(step.GetType().Name);
        return Task.FromResult(_stepError);
    }

    Task<bool> IStatusWriter.WriteAsync(RaftCluster cluster, RaftClusterStatus status, bool isTransient, CancellationToken cancellationToken)
    {
        _calls.Add("status");
        return Task.FromResult(false);
    }

    /// <summary>A client that can only read and patch RaftClusters.</summary>
    public class PatchRecorder : DispatchProxy
    {
        public Action<string> Patched { get; set; } = null!;

        internal Func<RaftCluster?> Read { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (targetMethod?.Name == nameof(IKubernetesClient.GetAsync))
                return Task.FromResult(Read());
            Assert.Equal(nameof(IKubernetesClient.PatchAsync), targetMethod?.Name);
            Patched((string)((V1Patch)args![0]!).Content);
            return Task.FromResult(new RaftCluster());
        }
    }
}
