// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Host.Options;

/// <summary>The operator's settings. See <see cref="CommandLine"/> for their descriptions.</summary>
internal sealed record OperatorOptions
{
    /// <summary>The namespace to watch, or null for all namespaces.</summary>
    public string? Namespace { get; init; }

    public bool LeaderElection { get; init; } = true;

    public string LeaseNamespace { get; init; } = "default";

    /// <summary>The namespace of the operator's pods, which NetworkPolicies admit.</summary>
    public string OwnNamespace { get; init; } = "default";

    public string Identity { get; init; } = Environment.MachineName;

    public TimeSpan Resync { get; init; } = TimeSpan.FromMinutes(10);

    public int Parallel { get; init; } = 32;

    public int MaxRollingClusters { get; init; } = 5;

    /// <summary>The image that runs backups, restores and mirrors, or null if these features are disabled.</summary>
    public AgentImage? AgentImage { get; init; }

    public Uri Listen { get; init; } = new("http://[::]:8080");

    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    public bool LogJson { get; init; } = true;
}
