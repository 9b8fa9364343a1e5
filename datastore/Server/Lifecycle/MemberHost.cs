// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Protocol.V1;
using Raft.Server.Connections.Tls;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Lifecycle.Starting;
using Raft.Server.Limits;
using Raft.Server.Logs.Audit;
using Raft.Server.Settings;
using Raft.Server.Upkeep.Migration;
using Raft.Storage;
using Raft.Storage.Log;
using Raft.Transport;

namespace Raft.Server.Lifecycle;

/// <summary>
/// Manages the lifecycle of the member in this process: uninitialized, running, removed from the cluster, or fenced. The data directory is
/// the only record of the identity.
/// </summary>
/// <remarks>
/// A member that has been removed stops serving immediately and exits with code 0, as etcd does. With <c>--initial-cluster-state=await</c>,
/// the process instead keeps running until the operator deletes its pod and volume, because Kubernetes would otherwise restart it in a
/// loop.
/// </remarks>
internal sealed class MemberHost(
    ServerOptions options, MemberCertificates certificates, PeerEndpoint endpoint, IHostApplicationLifetime lifetime, TimeProvider time,
    StopSignals processSignals, StopProgress stopProgress, AuditLog audit, LimitTable limits, ILoggerFactory loggers)
    : IAsyncDisposable
{
    /// <summary>
    /// The grace period for in-flight requests after this member is removed, including the removal request itself. etcd uses the same
    /// value.
    /// </summary>
    private static readonly TimeSpan RemovalGrace = TimeSpan.FromSeconds(1);

    private readonly ILogger _logger = loggers.CreateLogger<MemberHost>();
    private readonly SemaphoreSlim _changing = new(1, 1);
    private volatile StopSignals _signals = processSignals.CreateLinked();

    /// <summary>Completes when this member learns that it has been removed. The result describes how the removal was detected.</summary>
    private readonly TaskCompletionSource<string> _removal = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private DataDirectory? _directory;
    private RunningMember? _member;
    private RunningMember? _running;
    private Task? _retirement;

    /// <summary>The error that stopped the member, or null. If set, the process exits with a non-zero code.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Called with each error that stops the member, before the application stops.</summary>
    public Action<Exception>? Failed { get; set; }

    /// <summary>The member, if it has an identity and has not been removed from the cluster.</summary>
    public RunningMember? Running => Volatile.Read(ref _running);

    /// <summary>
    /// The identity stored on disk, or null if the member is uninitialized. It remains available after the member has been removed.
    /// </summary>
    public MemberIdentity? Identity => _directory?.Identity;

    /// <summary>Whether this member knows that it has been removed from the cluster.</summary>
    public bool IsRemoved => _removal.Task.IsCompletedSuccessfully;

    /// <summary>
    /// Whether the data directory belongs to a cluster that a recovery has replaced. A fenced member does not run, because a majority of
    /// the former members could otherwise elect a second leader.
    /// </summary>
    public bool IsFenced => Identity is { } identity && options.FencedClusterIds.Contains(identity.ClusterId);

    /// <summary>
    /// Canceled when the member ends its streams, because the process is shutting down or the member has left its cluster. A member that
    /// forms a new cluster gets a new token, so read this property once per call.
    /// </summary>
    public CancellationToken Stopping => _signals.Announced;

    /// <summary>Like <see cref="Stopping"/>, but for all other calls. A graceful stop serves them until the shutdown timeout.</summary>
    public CancellationToken Stopped => _signals.Closed;

    /// <summary>Whether the process has begun to stop. It serves its clients until <see cref="Stopped"/>.</summary>
    public bool IsLeaving => lifetime.ApplicationStopping.IsCancellationRequested;

    /// <summary>Whether clients are moving to other members, because this one is stopping or sick.</summary>
    public bool IsLosingClients => IsLeaving || Running is not { Health.TurnsClientsAway: false };

    /// <summary>Opens the data directory and starts the member, or waits for an identity to be assigned.</summary>
    /// <exception cref="CannotStartException">The settings do not match the state of the cluster.</exception>
    /// <exception cref="DataDirectoryException">The data directory cannot be used.</exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        _logger.Starting(options.Name, ProductVersion.Own, options.EtcdVersion.Server, options.DataDirectory);
        _directory = DataDirectory.Open(options.DataDirectory);
        if (_directory.ExposedMode is { } mode)
        {
            _logger.DataDirectoryExposed(_directory.Path, mode);
        }

        if (_directory.NeedsMigration)
        {
            await MigrationCheck.RunAsync(_directory, options, CreatePeerOptions(), cancellation);
            _logger.Migrating(_directory.Path);
            _directory.Migrate();
            _logger.Migrated();
        }

        if (_directory.Identity is null)
        {
            switch (options.InitialClusterState)
            {
                case InitialClusterState.New:
                    var identity = InitialIdentity.ForNewCluster(options);
                    await BootstrapCheck.EnsureFirstStartAsync(identity, options, CreatePeerOptions(), cancellation);
                    _directory.Initialize(identity, new LogOptions());
                    break;
                case InitialClusterState.Existing:
                    _directory.Initialize(
                        await InitialIdentity.ForRunningClusterAsync(options, CreatePeerOptions(), cancellation), new LogOptions());
                    break;
                default:
                    _logger.AwaitingIdentity();
                    return;
            }
        }

        RestoredMembers.CheckFirstStart(_directory.Identity!, options);
        await RunAsync();
        if (_member?.RestoredRevision is { } revision)
        {
            audit.AddEvent("Restore", revision); // `snapshot restore` has run without a member, and thus without an audit log
        }
    }

    /// <summary>Assigns an identity to an uninitialized member and starts it. Idempotent.</summary>
    /// <returns>True if the member now has the requested identity; false if it already had a different identity.</returns>
    public async Task<bool> InitializeAsync(InitializeRequest request, CancellationToken cancellationToken)
    {
        await _changing.WaitAsync(cancellationToken);
        try
        {
            if (_directory!.Identity is { } identity)
            {
                return identity.ClusterId == request.ClusterId && identity.MemberId == request.MemberId;
            }

            var own = InitialIdentity.ForOnlyVoter(options, request.ClusterId, request.MemberId);
            _directory.Initialize(
                request.FormNewCluster
                    ? own
                    : own with { FormedCluster = false, InitialMembers = [.. request.Members.Select(InitialIdentity.ToInitialMember)] },
                new LogOptions());
            await RunAsync();
            return true;
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>
    /// Replaces the contents of the data directory, and starts the member in a new cluster. Does nothing if the member already has the
    /// identity. If a callback throws, the data directory remains unchanged.
    /// </summary>
    /// <param name="check">Throws if the current contents must not be replaced.</param>
    /// <param name="prepareAsync">Creates the new store in the given directory, and then stops the running node, if any.</param>
    public async Task FormClusterAsync(
        MemberIdentity identity, Action check, Func<string, Task> prepareAsync, CancellationToken cancellationToken)
    {
        await _changing.WaitAsync(cancellationToken);
        try
        {
            if (Identity is { } current && (current.ClusterId, current.MemberId) == (identity.ClusterId, identity.MemberId))
            {
                return;
            }

            check();
            using var replacement = _directory!.BeginReplacement(identity, new LogOptions());
            await prepareAsync(replacement.Location);
            await RestartAsync(replacement);
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Stops the application after an error from which the member cannot recover.</summary>
    public void Fail(Exception error)
    {
        Failure ??= error;
        if (error is DataLossException { IsOnlyKnownToLeader: true })
        {
            _directory!.RecordLostEntries(error.Message);
        }

        Failed?.Invoke(error);
        lifetime.StopApplication();
    }

    /// <inheritdoc cref="RunningMember.SaveStore"/>
    public void SaveStore() => _member?.SaveStore();

    public async ValueTask DisposeAsync()
    {
        stopProgress.Step = "waiting for a change of the member's identity";
        await _signals.CloseAsync();
        await _changing.WaitAsync();
        _removal.TrySetCanceled();
        await (_retirement ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_member is { } member)
        {
            await member.CloseAsync(stopProgress);
        }

        stopProgress.Step = "closing the data directory and the logs";
        _directory?.Dispose();
        _changing.Dispose();
        _signals.Dispose();
    }

    private async Task RestartAsync(DirectoryReplacement replacement)
    {
        try
        {
            if (_member is { } previous)
            {
                Volatile.Write(ref _running, null);
                endpoint.Withdraw();
                await _signals.CloseAsync();
                await previous.RetireAsync();
                if (IsRemoved)
                {
                    throw new CannotStartException("This member cannot form a new cluster, because it has been removed from its cluster.");
                }

                _member = null;
                await previous.DisposeAsync();

                // Do not dispose the previous signals, because calls may still read their tokens.
                _signals = processSignals.CreateLinked();
            }

            _directory!.Replace(replacement);
            await RunAsync();
        }
        catch (Exception error)
        {
            Fail(error); // the next start either completes or discards the replacement
            throw;
        }
    }

    private async Task RunAsync()
    {
        if (IsFenced)
        {
            ReportFenced();
            return;
        }

        _member = await MemberStart.StartAsync(
            options, CreatePeerOptions(), _directory!, endpoint, Fail, source => _removal.TrySetResult(source), audit, limits, time,
            loggers);
        Volatile.Write(ref _running, _member);
        _retirement ??= RetireWhenRemovedAsync();
        if (IsRemoved)
        {
            await _retirement; // stop the removed member before the listeners start
        }
    }

    /// <summary>
    /// If the operator manages this member, the process keeps running, so that it can report which cluster its volume belongs to.
    /// </summary>
    private void ReportFenced()
    {
        if (options.InitialClusterState != InitialClusterState.Await)
        {
            throw new CannotStartException(
                $"The data directory '{options.DataDirectory}' belongs to cluster {Identity!.ClusterId:x}, which is listed in "
                + "--fenced-cluster-ids, so a recovered cluster has replaced it.")
            { IsWrongDirectory = true };
        }

        _logger.Fenced(options.DataDirectory, Identity!.ClusterId);
    }

    private async Task RetireWhenRemovedAsync()
    {
        var hasServed = !IsRemoved;
        var source = await _removal.Task;
        var member = _member!;
        Volatile.Write(ref _running, null);
        var staysAlive = options.InitialClusterState == InitialClusterState.Await;
        _logger.RemovedFromCluster(
            new MemberId(member.Identity.MemberId).ToString(), member.Identity.ClusterId, source,
            staysAlive ? "Waiting for the pod and its volume to be deleted" : "Shutting down", options.DataDirectory);
        await _signals.CloseAsync();
        if (hasServed)
        {
            await Task.Delay(RemovalGrace, time, lifetime.ApplicationStopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        endpoint.Withdraw();
        await member.RetireAsync();
        if (!staysAlive)
        {
            lifetime.StopApplication();
        }
    }

    private PeerOptions CreatePeerOptions() => new()
    {
        ClusterId = 0,
        Self = MemberId.None,
        SoftwareVersion = ProductVersion.Own,
        ClientTls = () => certificates.Peer?.ForClient() ?? new(),

        // Without a revocation list, an old certificate does an open connection no harm.
        GetCertificateVersion = certificates.Peer is { CanRevoke: true } files ? files.GetVersion : null,
    };
}
