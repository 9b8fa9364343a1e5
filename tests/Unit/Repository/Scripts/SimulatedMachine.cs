// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Scripts.Tests;

/// <summary>
/// Simulates the machine of a non-root user. Its PATH contains basic commands and simulated versions of Docker, kind, kubectl, Helm and
/// curl, but no .NET SDK, compiler or package manager. The scripts run in a copy of the repository. The environment contains settings that
/// change the behaviour of the shell and of these tools.
/// </summary>
internal sealed class SimulatedMachine : IDisposable
{
    private const string BasicCommands =
        "awk base64 basename bash cat chmod cp cut date dirname env find grep head ln ls mkdir mktemp mv printf rm sed sha256sum sleep sort tail tee touch tr uname wc xargs";

    private readonly string _folder = Directory.CreateTempSubdirectory("raft-scripts-").FullName;

    public SimulatedMachine()
    {
        foreach (var folder in new[] { "bin", "state/content", "home" }) Directory.CreateDirectory(PathOf(folder));
        Link(BasicCommands.Split(' '));
        foreach (var program in Directory.EnumerateFiles(Path.Combine(Repository.Root, "tests/Unit/Repository/Scripts/Programs")))
            File.Copy(program, PathOf($"bin/{Path.GetFileName(program)}"));
        foreach (var script in ScriptsOf("operator/deploy")) CopyIntoRepository(script);
        CopyIntoRepository("docs/examples/raftcluster.yaml");
        CopyIntoRepository("datastore/Server/Dockerfile");
        ChangeContent("raft-datastore", "first");
        ChangeContent("raft-operator", "first");
        ChangeContent("raft-agent", "first");
        HelmVersion = "v4.0.1+g12500dd";
        KubectlVersion = "Client Version: v1.35.0";
    }

    /// <summary>The command lines of all simulated tools, in call order.</summary>
    public IReadOnlyList<string> Calls => File.Exists(PathOf("state/calls")) ? File.ReadAllLines(PathOf("state/calls")) : [];

    public string HelmVersion { set => File.WriteAllText(PathOf("state/helm-version"), value); }

    /// <summary>The output of `kubectl version --client`; null if the command fails.</summary>
    public string? KubectlVersion
    {
        set
        {
            File.Delete(PathOf("state/kubectl-version"));
            if (value is not null) File.WriteAllText(PathOf("state/kubectl-version"), value);
        }
    }

    public string Sample => File.ReadAllText(PathOf("state/sample"));

    public string PathOf(string name) => Path.Combine(_folder, name);

    public void Remove(params string[] programs)
    {
        foreach (var program in programs) File.Delete(PathOf($"bin/{program}"));
    }

    /// <summary>Installs a script as an executable on the simulated machine.</summary>
    public void Install(string program, string script, string folder = "bin")
    {
        Directory.CreateDirectory(PathOf(folder));
        // Copy an existing executable first to inherit its file mode.
        File.Copy(PathOf("bin/id"), PathOf($"{folder}/{program}"), overwrite: true);
        File.WriteAllText(PathOf($"{folder}/{program}"), $"#!/bin/bash\n{script}\n");
    }

    /// <summary>Runs the given script before every invocation of a simulated tool.</summary>
    public void Intercept(string program, string script) => Install(program, $"{script}\n{File.ReadAllText(PathOf($"bin/{program}"))}");

    /// <summary>Runs shell commands in the copy of the repository.</summary>
    public Task<(int ExitCode, string Output)> ShellAsync(string commands) => RunAsync("--norc", ["-euc", commands]);

    /// <summary>Sets a flag for the simulated tools: <c>is-root</c>, <c>is-offline</c> or <c>docker-is-stopped</c>.</summary>
    public void Set(string condition) => File.WriteAllText(PathOf($"state/{condition}"), "");

    public void ForgetCalls() => File.Delete(PathOf("state/calls"));

    /// <summary>Sets the layer digests that the next build of an image produces.</summary>
    public void ChangeContent(string image, string content) =>
        File.WriteAllText(PathOf($"state/content/{image}"), $"[\"sha256:{content}\"]");

    public Task<(int ExitCode, string Output)> UpAsync(params string[] settings) => RunAsync("operator/deploy/up.sh", [], settings);

    public Task<(int ExitCode, string Output)> DownAsync(params string[] settings) => RunAsync("operator/deploy/down.sh", [], settings);

    /// <summary>Runs a script with settings such as <c>STORE=raft</c> in its environment.</summary>
    public async Task<(int ExitCode, string Output)> RunAsync(string script, string[] arguments, params string[] settings)
    {
        var start = new ProcessStartInfo("/bin/bash", [script, .. arguments])
        {
            WorkingDirectory = PathOf("repository"),
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Clear();
        string[] environment =
        [
            $"PATH={PathOf("bin")}", $"HOME={PathOf("home")}", $"STATE={PathOf("state")}",
            $"CDPATH={PathOf("repository")}", "BUILDX_BUILDER=other", "HELM_KUBECONTEXT=other", "KIND_EXPERIMENTAL_PROVIDER=podman",
        ];
        foreach (var setting in environment.Concat(settings))
            start.Environment[setting[..setting.IndexOf('=')]] = setting[(setting.IndexOf('=') + 1)..];
        using var process = Process.Start(start)!;
        var stop = TestContext.Current.CancellationToken;
        var errors = process.StandardError.ReadToEndAsync(stop);
        var output = await process.StandardOutput.ReadToEndAsync(stop) + await errors;
        await process.WaitForExitAsync(stop);
        return (process.ExitCode, output);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Returns the shell scripts under a directory, as paths relative to the repository root.</summary>
    public static IEnumerable<string> ScriptsOf(string folder) =>
        new DirectoryInfo(Path.Combine(Repository.Root, folder)).EnumerateFiles("*", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(Repository.Root, file.FullName))
            .Where(path => path.EndsWith(".sh", StringComparison.Ordinal) || path is "operator/deploy/cluster/cluster" or ".ci/run")
            .Where(path => !path.Contains("/bin/", StringComparison.Ordinal) && !path.Contains("/obj/", StringComparison.Ordinal));

    public static string FullPath(string path) => Path.Combine(Repository.Root, path);

    public static string Read(string path) => File.ReadAllText(FullPath(path));

    public void CopyIntoRepository(string path)
    {
        var copy = PathOf($"repository/{path}");
        Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
        File.Copy(Path.Combine(Repository.Root, path), copy);
    }

    /// <summary>Adds programs of the real machine.</summary>
    public void Link(params string[] programs)
    {
        foreach (var program in programs) File.CreateSymbolicLink(PathOf($"bin/{program}"), FindProgram(program));
    }

    private static string FindProgram(string name) =>
        new[] { "/usr/bin", "/bin" }.Select(folder => Path.Combine(folder, name)).First(File.Exists);
}
