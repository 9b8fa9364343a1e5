// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests;

public sealed class FileRestoreTests
{
    [Theory]
    [InlineData("restore-wait", null, true)]
    [InlineData("restic-wait", 1, true)]
    [InlineData("restore-wait", 0, false)]
    [InlineData("istio-init", null, false)]
    public void A_cached_pod_restores_files_until_the_container_of_Velero_has_succeeded(string container, int? exitCode, bool isRestoring)
    {
        var state = new V1ContainerState { Terminated = exitCode is { } code ? new() { ExitCode = code } : null };
        var pod = new V1Pod
        {
            Metadata = new() { Name = "store-0", Uid = "1" },
            Spec = new() { InitContainers = [new() { Name = container }] },
            Status = new() { InitContainerStatuses = exitCode is null ? null : [new() { Name = container, State = state }] },
        };

        PodReader.Trim(pod);

        Assert.Equal(isRestoring, PodView.From(pod, new("store", "space"))!.IsRestoringFiles);
    }
}
