// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Makes retained PVCs additional owners of the CAs. Kubernetes then keeps the CAs for as long as any of the volumes, so the applications'
/// certificates remain valid for a cluster that is recreated on them.
/// </summary>
internal static class AuthorityRetentionRule
{
    public static Step? Decide(ClusterView view)
    {
        var volumes = view.Observation.Volumes.Where(volume => !volume.Terminating).ToList();
        if (view.Desired.Cluster.Spec.Storage.Retention.WhenDeleted != VolumeRetentionSpec.Retain)
            return null;
        return view.Deferred.FirstDue(
            from secret in view.Observation.Secrets
            let owners = secret.Ownership.Owners
            let missing = volumes.FindAll(volume => owners.All(owner => owner.Uid != volume.Uid))
            where IsAuthority(view, secret.Name) && (missing.Count > 0 || secret.CanBePruned)
            select new Step.RetainAuthority(
                $"{secret.Name} will be retained with the volumes", secret.Ownership, [.. owners, .. missing.Select(ToOwner)]));
    }

    /// <summary>Presents a retained CA as free for adoption, or as being deleted if its PVCs no longer exist.</summary>
    public static Ownership Classify(ClusterView view, Ownership secret)
    {
        if (!IsAuthority(view, secret.Name) || secret.Controller is not null
            || !secret.Owners.Any(owner => owner.Kind == V1PersistentVolumeClaim.KubeKind))
            return secret;
        return view.Observation.Volumes.Any(volume => secret.Owners.Any(owner => owner.Uid == volume.Uid))
            ? secret with { AdoptBy = view.Desired.Names.Cluster }
            : secret with { Terminating = true };
    }

    private static bool IsAuthority(ClusterView view, string secret) =>
        CertificateNames.Of(view.Desired.Cluster) is { IssuedByOperator: true } names && !names.Leaves.Contains(secret);

    private static V1OwnerReference ToOwner(VolumeView volume) =>
        new() { ApiVersion = "v1", Kind = V1PersistentVolumeClaim.KubeKind, Name = volume.Name, Uid = volume.Uid };
}
