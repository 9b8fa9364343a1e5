// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s;
using k8s.Autorest;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Raft.Operator.Extensions.LeaderElection;

/// <summary>
/// Releases the lease when the process stops, so that another replica can acquire it immediately. KubeOps would leave the lease to expire.
/// Register this service before the operator: the host stops its services in reverse order.
/// </summary>
internal sealed class LeaseRelease(IKubernetes kubernetes, LeaseIdentity identity, Leadership leadership, ILogger<LeaseRelease> logger)
    : IHostedService
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            await leadership.WaitUntilIdleAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
            timeout.CancelAfter(Timeout);
            var lease = await kubernetes.CoordinationV1.ReadNamespacedLeaseAsync(
                identity.Name, identity.Namespace, cancellationToken: timeout.Token).ConfigureAwait(false);
            if (lease.Spec?.HolderIdentity != identity.Holder)
                return;
            lease.Spec.HolderIdentity = string.Empty;
            lease.Spec.LeaseDurationSeconds = 1;
            await kubernetes.CoordinationV1.ReplaceNamespacedLeaseAsync(
                lease, identity.Name, identity.Namespace, cancellationToken: timeout.Token).ConfigureAwait(false);
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.NotFound)
        {
        }
        catch (Exception error) when (error is HttpOperationException or HttpRequestException or OperationCanceledException)
        {
            logger.LogInformation("Failed to release the lease; leaving it to expire: {Error}", error.Message);
        }
    }
}
