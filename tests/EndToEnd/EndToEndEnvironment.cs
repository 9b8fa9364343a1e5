// SPDX-License-Identifier: Apache-2.0

using Raft.EndToEnd.Tests;
using Raft.EndToEnd.Tests.Environment;
using Raft.EndToEnd.Tests.Workload;

[assembly: AssemblyFixture(typeof(EndToEndEnvironment))]
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]

namespace Raft.EndToEnd.Tests;

/// <summary>
/// The environment shared by all scenarios: the Kubernetes cluster, the operator, a namespace for RaftClusters, and the table of results.
/// `make e2e` sets the RAFT_E2E variables.
/// </summary>
public sealed class EndToEndEnvironment : IAsyncLifetime
{
    /// <summary>The namespace in which the tests create RaftClusters.</summary>
    internal const string Namespace = "raft-e2e";

    private readonly string _repository = Variable("RAFT_E2E_REPOSITORY");

    /// <summary>The image tag for new clusters. Upgrades use <see cref="SecondTag"/>.</summary>
    internal string FirstTag { get; } = Variable("RAFT_E2E_TAG");

    internal string SecondTag { get; } = Variable("RAFT_E2E_SECOND_TAG");

    /// <summary>The image registry, or localhost if the images were loaded onto the nodes.</summary>
    internal string Registry { get; } = Variable("RAFT_E2E_REGISTRY");

    internal string Artifacts => Path.Combine(_repository, "artifacts/e2e");

    internal KubernetesAccess Kubernetes { get; private set; } = null!;

    internal OperatorRelease Operator { get; private set; } = null!;

    internal ScenarioTable Table { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Kubernetes = new KubernetesAccess(_repository, await new Machine(_repository).GetImplementationAsync());
        Operator = new OperatorRelease(Kubernetes, Registry, Variable("RAFT_E2E_OPERATOR_TAG"), Variable("RAFT_E2E_AGENT_TAG"));
        Table = new ScenarioTable(Artifacts);
        await CreateNamespaceAsync(Namespace);
        await CreateNamespaceAsync(OperatorRelease.Namespace);
        await Operator.InstallAsync();
    }

    internal Task CreateNamespaceAsync(string name) => Kubernetes.ApplyAsync(
        $$$"""
        apiVersion: v1
        kind: Namespace
        metadata: {name: {{{name}}}, labels: {pod-security.kubernetes.io/enforce: restricted}}
        """);

    public ValueTask DisposeAsync()
    {
        Kubernetes?.Dispose();
        return ValueTask.CompletedTask;
    }

    private static string Variable(string name) =>
        System.Environment.GetEnvironmentVariable(name) is { Length: > 0 } value
            ? value
            : throw new InvalidOperationException($"{name} is not set; run these tests with `make e2e`");
}
