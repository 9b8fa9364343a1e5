// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;

namespace Raft.Surroundings.Tests.Trials;

/// <summary>The names of the candidate and its controls, which are the same as in the benchmarks.</summary>
internal static class Servers
{
    public const string Candidate = "raft", Baseline = "baseline", Etcd = "etcd";

    public static ServerProgram Create(string name, string path) => new(name, path, "/readyz");
}
