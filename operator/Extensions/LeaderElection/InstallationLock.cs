// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s;
using k8s.Autorest;
using k8s.LeaderElection;
using k8s.LeaderElection.ResourceLock;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Raft.Operator.Extensions.LeaderElection;

/// <summary>Lets a replica take or renew the lease of its installation only while no other installation covers its namespaces.</summary>
/// <remarks>
/// Installations for the same single namespace share their lease anyway. Those for all namespaces compete for a second lease, which all
/// others yield to. That lease is in <c>kube-system</c>, because a tenant could forge one in another namespace, and stop every operator.
/// </remarks>
internal sealed class InstallationLock(IKubernetes kubernetes, LeaseIdentity identity, TimeProvider time, ILogger<InstallationLock> logger)
    : ILock
{
    public const string Namespace = "kube-system", Name = "raft-operator-all-namespaces";

    /// <summary>Long enough for a restart of the operator, and for clocks that differ. The lease is never released earlier.</summary>
    private static readonly TimeSpan Duration = TimeSpan.FromMinutes(1);

    private readonly LeaseLock _own = new(kubernetes, identity.Namespace, identity.Name, identity.Holder);
    private volatile string? _rival;
    private bool _hasWarned;

    public string Identity => _own.Identity;

    /// <summary>The namespace of the installation for which this one stands by, or null.</summary>
    public string? Rival => _rival;

    public Task<LeaderElectionRecord> GetAsync(CancellationToken cancellationToken = default) => _own.GetAsync(cancellationToken);

    public async Task<bool> CreateAsync(LeaderElectionRecord record, CancellationToken cancellationToken = default) =>
        await MayLeadAsync(cancellationToken).ConfigureAwait(false)
        && await _own.CreateAsync(record, cancellationToken).ConfigureAwait(false);

    public async Task<bool> UpdateAsync(LeaderElectionRecord record, CancellationToken cancellationToken = default) =>
        await MayLeadAsync(cancellationToken).ConfigureAwait(false)
        && await _own.UpdateAsync(record, cancellationToken).ConfigureAwait(false);

    public string Describe() => _own.Describe();

    private async Task<bool> MayLeadAsync(CancellationToken stop)
    {
        try
        {
            var rival = await ClaimAsync(stop).ConfigureAwait(false);
            if (rival is not null && rival != _rival)
            {
                logger.LogWarning(
                    "Standing by, because the installation in namespace {Rival} manages all namespaces. This one takes over a minute after "
                    + "that one has stopped",
                    rival);
            }

            return (_rival = rival) is null;
        }
        catch (HttpOperationException error) when (IsRefusal(error))
        {
            // Some platforms protect kube-system. The operator must still work there.
            if (!Interlocked.Exchange(ref _hasWarned, true))
                logger.LogWarning("Cannot check for other installations, so run only one: {Error}", error.Message);
            return (_rival = null) is null;
        }
        catch (HttpOperationException)
        {
            return false;
        }
    }

    /// <summary>Returns the other installation that holds the lease for all namespaces. Otherwise, takes it if it is needed.</summary>
    private async Task<string?> ClaimAsync(CancellationToken stop)
    {
        var (lease, now) = (await ReadAsync(stop).ConfigureAwait(false), time.GetUtcNow().UtcDateTime);
        var holder = now - lease.Spec?.RenewTime < Duration ? lease.Spec?.HolderIdentity : null;
        if (!identity.CoversAllNamespaces || (holder is not null && holder != identity.Namespace))
            return holder;
        if (holder is null || now - lease.Spec?.RenewTime > Duration / 6)
        {
            // Unlike a POST, a PUT that creates the lease can be permitted for a single name.
            lease.Spec = new() { HolderIdentity = identity.Namespace, LeaseDurationSeconds = (int)Duration.TotalSeconds, RenewTime = now };
            await kubernetes.CoordinationV1.ReplaceNamespacedLeaseAsync(lease, Name, Namespace, cancellationToken: stop)
                .ConfigureAwait(false);
        }

        return null;
    }

    private async Task<V1Lease> ReadAsync(CancellationToken stop)
    {
        try
        {
            return await kubernetes.CoordinationV1.ReadNamespacedLeaseAsync(Name, Namespace, cancellationToken: stop).ConfigureAwait(false);
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.NotFound)
        {
            return new() { Metadata = new() { Name = Name, NamespaceProperty = Namespace } };
        }
    }

    /// <summary>If two installations create the lease at once, the second request is invalid, because it has no resource version.</summary>
    private static bool IsRefusal(HttpOperationException error) => error.Response
        is { StatusCode: HttpStatusCode.Forbidden or HttpStatusCode.BadRequest or HttpStatusCode.UnprocessableEntity, Content: var body }
        && body?.Contains("metadata.resourceVersion", StringComparison.Ordinal) != true;
}
