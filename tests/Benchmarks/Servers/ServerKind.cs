// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;

namespace Raft.Benchmarks.Servers;

/// <summary>A server that takes part in the comparison.</summary>
/// <param name="Program">The executable and its options.</param>
/// <param name="IsDurable">Whether the server stores data, so that restarts and failures can be measured.</param>
internal sealed record ServerKind(ServerProgram Program, bool IsDurable)
{
    /// <summary>The name of this repository's server, against which the other servers are compared.</summary>
    public const string Raft = "raft";

    public const string Etcd = "etcd";

    public const string Ceiling = "ceiling";

    // Raises the quota, because a long run would exceed etcd's default.
    private const string Quota = "--quota-backend-bytes=8589934592";

    // Selects the datastore's garbage collector. The no-op server would otherwise inherit the load generator's runtime configuration.
    private static readonly Dictionary<string, string> Variables = new() { ["DOTNET_gcServer"] = "0", ["DOTNET_gcConcurrent"] = "1" };

    public string Name => Program.Name;

    public static ServerKind Of(string name, string raftPath, string etcdPath) => name switch
    {
        Raft => new(
            new ServerProgram(Raft, raftPath, "/readyz") { Options = [Quota, "--log-level=warn"], Variables = Variables }, IsDurable: true),
        Etcd => new(
            new ServerProgram(Etcd, etcdPath, "/health") { Options = [Quota, "--logger=zap", "--log-level=warn"] }, IsDurable: true),
        Ceiling => new(
            new ServerProgram(Ceiling, Environment.ProcessPath!, "/")
            {
                CreateArguments = member => [CeilingProcess.Command, $"{member.ClientPort}"],
                Variables = Variables,
            },
            IsDurable: false),
        _ => throw new ArgumentException($"unknown server '{name}'; expected {Raft}, {Etcd} or {Ceiling}"),
    };
}
