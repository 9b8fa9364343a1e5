// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests.Pairs;

/// <summary>Checks each new pod against the hold, the backup and the canary. It does not read status.upgrade.</summary>
internal sealed class ImagePermits(OperatorSimulation run)
{
    private readonly HashSet<string> _verified = [ImageName.Of(run.Cluster.Spec)];
    private readonly HashSet<Pod> _checked = [];

    public void Check()
    {
        var (pods, spec) = (run.Kubernetes.Pods.Values, run.Cluster.Spec);

        // As the manual says, a recreated RaftCluster starts with the image in its spec.
        if (run.Cluster.Status.Bootstrapped != true)
            _verified.Add(ImageName.Of(spec));

        // A single member has no other hash for a comparison.
        _verified.UnionWith(pods
            .Where(pod => pod.Claim?.Verification == $"{pod.Uid} {CanaryVerdict.Agrees}" || (pod.Ready && run.Raft.Members.Count == 1))
            .Select(pod => pod.Image));
        var unverified = pods.Where(pod => pod.DeletionTimestamp is null && !_verified.Contains(pod.Image)).ToList();
        foreach (var pod in unverified.Where(_checked.Add))
        {
            Assert.False(spec.Updates.Hold, "a pod has got a new image despite the hold");
            Assert.True(pod.Image == ImageName.Of(spec), "a pod has got an image that has been withdrawn");
            Assert.True(
                spec.Updates.BackupStoreRef is null || run.Agent.Backups.Exists(backup => backup.Status.CompletedAt is not null),
                "a pod has got a new image before the backup");
            Assert.True(unverified.Count == 1, "a pod other than the canary has got an unverified image");
        }
    }
}
