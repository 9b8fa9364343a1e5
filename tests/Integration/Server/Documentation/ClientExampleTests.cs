// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Documentation.Tests;

/// <summary>Verifies that the examples in <c>docs/examples</c> run against a cluster.</summary>
public sealed class ClientExampleTests : IDisposable
{
    private static readonly string Examples = Path.Combine(Repository.Root, "docs", "examples");

    /// <summary>The output directory of a project, such as <c>bin/Release/net10.0</c>.</summary>
    private static readonly string BuildFolder = Path.GetRelativePath(
        Path.Combine(AppContext.BaseDirectory, "../../.."), AppContext.BaseDirectory);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-examples-");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_CSharp_example_runs() =>
        await VerifyAsync(url => RunAsync(Path.Combine(Examples, "csharp", BuildFolder, "Example"), url));

    [Fact]
    [Trait("Needs", "programs")]
    public async Task The_Python_example_runs() => await VerifyAsync(
        url => RunAsync("/usr/bin/python3", Path.Combine(Examples, "python", "main.py"), new Uri(url).Authority));

    [Fact]
    [Trait("Needs", "extras")]
    public async Task The_NodeJs_example_runs()
    {
        foreach (var file in Directory.GetFiles(Path.Combine(Examples, "nodejs"), "*.js*"))
        {
            File.Copy(file, Path.Combine(_folder.FullName, Path.GetFileName(file)));
        }

        await RunAsync("npm", "install", "--no-audit", "--no-fund", "--silent");
        await VerifyAsync(url => RunAsync("node", "main.js", url));
    }

    /// <summary>
    /// Runs in GOPATH mode, because Debian 12 ships the client sources without Go modules, under the etcd 3.4 import path.
    /// </summary>
    [Fact]
    [Trait("Needs", "extras")]
    public async Task The_Go_example_runs()
    {
        const string Sources = "/usr/share/gocode";
        var packages = Directory.CreateDirectory(Path.Combine(_folder.FullName, "src", "go.etcd.io", "etcd", "client"));
        Directory.CreateSymbolicLink(Path.Combine(packages.FullName, "v3"), $"{Sources}/src/go.etcd.io/etcd/clientv3");
        await RunAsync(
            "env", "GO111MODULE=off", $"GOPATH={_folder.FullName}:{Sources}",
            "go", "build", "-trimpath", "-o", "example", Path.Combine(Examples, "go", "main.go"));
        await VerifyAsync(url => RunAsync(Path.Combine(_folder.FullName, "example"), url));
    }

    private static async Task VerifyAsync(Func<string, Task<string>> runAsync)
    {
        await using var cluster = await LocalCluster.StartAsync(ServerProgram.Raft);
        var output = await runAsync(cluster.Members[0].ClientUrl);

        Assert.Equal("read hello\nreplaced: true\nchanged to hello\nchanged to goodbye\n", output, ignoreCase: true);
    }

    private async Task<string> RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = _folder.FullName,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var error = process.StandardError.ReadToEndAsync(Stop);
        var output = await process.StandardOutput.ReadToEndAsync(Stop);
        await process.WaitForExitAsync(Stop);

        Assert.True(process.ExitCode == 0, $"{program} failed: {output}{await error}");
        return output;
    }
}
