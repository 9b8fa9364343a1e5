// SPDX-License-Identifier: Apache-2.0

namespace Raft.Processes;

/// <summary>A server binary that implements the etcd API, and the command line used to start its members.</summary>
/// <param name="Name">The name used in messages.</param>
/// <param name="Path">The path to the binary.</param>
/// <param name="ReadyPath">The HTTP path that returns a success status when a member is ready.</param>
public sealed record ServerProgram(string Name, string Path, string ReadyPath)
{
    /// <summary>
    /// The server from this build, or the binary that <c>RAFT_SERVER</c> points to, such as the binary from the container image. The test
    /// project must reference the server project.
    /// </summary>
    public static ServerProgram Raft => new(
        "raft", Environment.GetEnvironmentVariable("RAFT_SERVER") ?? System.IO.Path.Combine(AppContext.BaseDirectory, "Raft.Server"),
        "/readyz");

    /// <inheritdoc cref="EtcdRelease"/>
    public static ServerProgram Etcd => new("etcd", EtcdRelease.Server, "/health?serializable=true");

    /// <summary>Flags to pass in addition to the cluster flags.</summary>
    public IReadOnlyList<string> Options { get; init; } = [];

    /// <summary>Builds a member's command-line arguments. If null, the member gets etcd's standard cluster flags.</summary>
    public Func<LocalMember, IEnumerable<string>>? CreateArguments { get; init; }

    /// <summary>Environment variables for the member processes.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>The limit of each member's <see cref="MemoryGroup"/>, or null to run without one.</summary>
    public long? EnforcedMemoryBytes { get; init; }

    public ServerProgram With(params IEnumerable<string> options) => this with { Options = [.. Options, .. options] };

    /// <summary>Returns the flags with which a member bootstraps or joins a cluster.</summary>
    public static IEnumerable<string> GetClusterFlags(
        string name, string dataDirectory, string clientUrl, string peerUrl, string initialCluster, string state,
        string? advertisedPeerUrl = null) =>
    [
        $"--name={name}", $"--data-dir={dataDirectory}",
        $"--listen-client-urls={clientUrl}", $"--advertise-client-urls={clientUrl}",
        $"--listen-peer-urls={peerUrl}", $"--initial-advertise-peer-urls={advertisedPeerUrl ?? peerUrl}",
        $"--initial-cluster={initialCluster}", $"--initial-cluster-state={state}",
    ];
}
