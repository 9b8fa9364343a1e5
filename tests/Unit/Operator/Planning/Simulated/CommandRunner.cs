// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using k8s.Models;

namespace Raft.Operator.Planning.Tests.Simulated;

/// <summary>Runs the commands that a status offers. Any other command, namespace or name fails the test.</summary>
internal static class CommandRunner
{
    public static void Run(OperatorSimulation run, string? command)
    {
        run.Log($"a person runs: {command}");
        var (space, name) = (run.Names.Namespace, run.Names.Cluster);
        var cluster = $"-n {space} raftcluster {name}( --overwrite)?( --field-manager=raft-approval)?";
        if (Match($@"annotate {cluster} (?<key>\S+)=(?<value>\S+)") is { } annotation)
            run.Cluster.SetAnnotation(annotation["key"].Value, annotation["value"].Value);
        else if (Match($$$"""patch {{{cluster}}} --type=merge -p '{"spec":{"hibernated":true}}'""") is not null)
            run.ChangeSpec(spec => spec.Hibernated = true);
        else if (Match($$$"""patch {{{cluster}}} --type=merge -p '{"spec":{"bootstrap":null}}'""") is not null)
            run.ChangeSpec(spec => spec.Bootstrap = null);
        else if (Match($$$"""patch {{{cluster}}} --type=merge -p '(?<patch>{"spec":{"bootstrap":{.*)'""") is { } restore)
            run.ChangeSpec(spec => spec.Bootstrap = k8s.KubernetesJson.Deserialize<Api.RaftCluster>(restore["patch"].Value).Spec.Bootstrap);
        else if (Match($@"raft replace -n {space} {name}-(?<ordinal>\d)") is { } member)
            run.Kubernetes.Pods[int.Parse(member["ordinal"].Value, null)].ReplacementRequested = true;
        else if (Match($"delete pvc,pod -n {space} -l raft.io/cluster={name}") is not null)
            DeleteVolumes(run);
        else
            Assert.Fail($"the status offers an unknown command: {command}");

        GroupCollection? Match(string pattern) => Regex.Match(command ?? "", $"^kubectl {pattern}$") is { Success: true } match
            ? match.Groups
            : null;
    }

    public static void DeleteVolumes(OperatorSimulation run)
    {
        run.WipeVolumes();
        run.Kubernetes.Pods.Clear();
        run.Kubernetes.Claims.Clear();
    }
}
