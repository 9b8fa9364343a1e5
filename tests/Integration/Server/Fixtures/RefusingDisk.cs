// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Tests.Fixtures;

/// <summary>Runs members on a file system that has no hard links, and refuses or delays writes on request. Needs gcc.</summary>
internal sealed class RefusingDisk : IDisposable
{
    // Linux's errno values.
    public const int InputOutputError = 5, QuotaExceeded = 122;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-disk-");

    private string Rule => Path.Combine(_folder.FullName, "rule");

    public async Task<LocalCluster> StartAsync(params string[] options)
    {
        var library = Path.Combine(_folder.FullName, "refusing-disk.so");
        var source = Path.Combine(AppContext.BaseDirectory, "Fixtures", "refusing-disk.c");
        await using var compiler = ChildProcess.Start("gcc", ["-shared", "-fPIC", "-o", library, source]);
        Assert.True(await compiler.WaitForExitAsync() == 0, compiler.Output);
        return await LocalCluster.StartAsync(ServerProgram.Raft.With(options) with
        {
            Variables = new Dictionary<string, string> { ["LD_PRELOAD"] = library, ["REFUSAL_RULE"] = Rule },
        });
    }

    /// <summary>Fails the writes to all files whose path contains a text, from a size on.</summary>
    public void Refuse(string name, int error, long aboveBytes = 0, int afterSeconds = 0) =>
        File.WriteAllText(Rule, $"{name} {aboveBytes} {error} {afterSeconds}");

    public void Delay(string name, int seconds) => Refuse(name, error: 0, afterSeconds: seconds);

    public void Accept() => File.Delete(Rule);

    public void Dispose() => _folder.Delete(recursive: true);
}
