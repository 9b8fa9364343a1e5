// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Adds the properties of a volume's class, if the volume has to grow or the spec has stopped naming a class.</summary>
internal static class StorageClassReader
{
    public static async Task<ImmutableArray<VolumeView>> CompleteAsync(
        IKubernetes kubernetes, RaftCluster cluster, IEnumerable<VolumeView> volumes, CancellationToken cancellationToken)
    {
        if (SpecValidator.Validate(cluster).Count > 0)
            return [.. volumes];
        var wanted = ClaimSettings.Of(cluster);
        var completed = ImmutableArray.CreateBuilder<VolumeView>();
        foreach (var volume in volumes)
        {
            var grows = volume.Requested?.ToDecimal() < wanted.Bytes;
            var isUnnamed = cluster.Spec.Storage.StorageClassName is null && (volume.GivenClass ?? wanted.Class) != wanted.Class;
            var found = grows || isUnnamed
                ? await ReadAsync(kubernetes, volume.StorageClass, cancellationToken).ConfigureAwait(false)
                : null;
            completed.Add(found is null ? volume : volume with
            {
                Expandable = found.AllowVolumeExpansion == true,
                HasDefaultClass = isUnnamed && IsDefault(found),
            });
        }

        return completed.ToImmutable();
    }

    public static async Task<bool> IsDefaultAsync(IKubernetes kubernetes, string name, CancellationToken cancellationToken) =>
        await ReadAsync(kubernetes, name, cancellationToken).ConfigureAwait(false) is { } found && IsDefault(found);

    /// <summary>Kubernetes still honours the beta annotation.</summary>
    private static bool IsDefault(V1StorageClass found) => found.GetAnnotation("storageclass.kubernetes.io/is-default-class") == "true"
        || found.GetAnnotation("storageclass.beta.kubernetes.io/is-default-class") == "true";

    /// <summary>Returns an empty class if there is none with this name, and null without the permission to read it.</summary>
    private static async Task<V1StorageClass?> ReadAsync(IKubernetes kubernetes, string? name, CancellationToken cancellationToken)
    {
        try
        {
            return string.IsNullOrEmpty(name)
                ? new()
                : await kubernetes.StorageV1.ReadStorageClassAsync(name, cancellationToken: cancellationToken).ConfigureAwait(false);
        }
        catch (HttpOperationException error) when (error.Response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            return error.Response.StatusCode == HttpStatusCode.NotFound ? new() : null;
        }
    }
}
