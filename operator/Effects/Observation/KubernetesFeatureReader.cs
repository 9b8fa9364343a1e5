// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using k8s;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Planning;

namespace Raft.Operator.Effects.Observation;

/// <summary>
/// Detects the API server's features once and caches the result. The result stays valid across a Kubernetes upgrade, because deprecated API
/// versions are still served for several releases.
/// </summary>
internal sealed class KubernetesFeatureReader(IKubernetesClient kubernetes)
{
    private volatile KubernetesFeatures? _features;

    /// <summary>Whether the server has at least the given minor version. Ignores the suffix that some providers add, as in 31+.</summary>
    private static bool IsAtLeast(VersionInfo server, int minor) =>
        int.TryParse(server.Minor.TrimEnd('+'), NumberStyles.None, CultureInfo.InvariantCulture, out var actual) && actual >= minor;

    public async Task<KubernetesFeatures> ReadAsync(CancellationToken cancellationToken)
    {
        if (_features is { } features)
            return features;
        var groups = await kubernetes.ApiClient.Apis.GetAPIVersionsAsync(cancellationToken).ConfigureAwait(false);
        var policy = groups.Groups.FirstOrDefault(group => group.Name == "policy");
        var server = await kubernetes.ApiClient.Version.GetCodeAsync(cancellationToken).ConfigureAwait(false);
        return _features = new KubernetesFeatures(
            PolicyV1: policy?.Versions.Any(version => version.Version == "v1") == true,
            UnhealthyPodEvictionPolicy: IsAtLeast(server, minor: 27));
    }
}
