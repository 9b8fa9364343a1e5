// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Monitoring.Health;

/// <summary>A named health check. Checks that also exist in etcd have the same names.</summary>
/// <param name="Name">The name of the check in paths, parameters and responses.</param>
/// <param name="FindProblemAsync">Returns the failure reason, or null if the check passes.</param>
internal sealed record HealthCheck(string Name, Func<CancellationToken, ValueTask<string?>> FindProblemAsync)
{
    /// <summary>Runs the checks, and returns the response in etcd's format.</summary>
    /// <param name="excluded">The names of checks to skip. Unknown names are ignored.</param>
    /// <param name="isVerbose">Whether to list the successful checks too.</param>
    /// <param name="cancellation">Canceled when the client cancels the request.</param>
    public static async Task<(bool IsHealthy, string Text)> RunAsync(
        IEnumerable<HealthCheck> checks, IReadOnlyCollection<string> excluded, bool isVerbose, CancellationToken cancellation)
    {
        var (isHealthy, lines) = (true, "");
        foreach (var check in checks.Where(check => !excluded.Contains(check.Name)))
        {
            var problem = await check.FindProblemAsync(cancellation);
            isHealthy &= problem is null;
            lines += problem is null ? $"[+]{check.Name} ok\n" : $"[-]{check.Name} failed: {problem}\n";
        }

        return (isHealthy, !isHealthy ? lines + "\n" : isVerbose ? lines + "ok\n" : "ok\n");
    }
}
