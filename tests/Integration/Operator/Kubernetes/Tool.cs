// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Operator.Host.Tests.Kubernetes;

/// <summary>Runs helm and kubectl.</summary>
internal static class Tool
{
    /// <summary>The cache directory for test downloads and builds. It must match raft_cache in operator/deploy/prerequisites.sh.</summary>
    public static readonly string Cache = Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"), "raft");

    /// <summary>Runs a command and returns its output. On failure, throws an exception that includes stderr.</summary>
    public static async Task<string> RunAsync(string name, IEnumerable<string> arguments, string? input = null)
    {
        var start = new ProcessStartInfo(Find(name))
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var argument in arguments)
            start.ArgumentList.Add(argument);
        using var process = Process.Start(start)!;
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0
            ? await output
            : throw new InvalidOperationException($"{name} {string.Join(' ', start.ArgumentList)}: {errors}");
    }

    // Prefer the tested versions in the cache. PATH may have kubectl 1.20, which cannot discover custom resources on a current server.
    public static string Find(string name) =>
        (Environment.GetEnvironmentVariable("PATH") ?? string.Empty).Split(':').Prepend(Path.Combine(Cache, "conda-forge", name))
            .Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists)
        ?? throw new FileNotFoundException($"{name} is not installed: run `make test-all`, which downloads it");
}
