// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Tests.Exits;

public sealed class EarlySignalTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-server-tests-");

    public void Dispose() => _folder.Delete(recursive: true);

    /// <summary>Without a handler, the code would be 143, and process 1 of a container would not stop at all.</summary>
    [Fact]
    public async Task A_member_that_is_still_starting_handles_SIGTERM_at_once()
    {
        var identity = Path.Combine(_folder.FullName, "identity");
        await RepairedCluster.RunAsync($"mkfifo '{identity}'"); // reading it blocks the start
        await using var member = ChildProcess.Start(ServerProgram.Raft.Path,
        [
            $"--data-dir={_folder.FullName}", $"--listen-client-urls=http://127.0.0.1:{FreePort.Take()}",
            $"--listen-peer-urls=http://127.0.0.1:{FreePort.Take()}",
        ]);
        await Until.TrueAsync("the member has begun to start", () => member.Output.Contains("MiB", StringComparison.Ordinal));

        Assert.Equal(0, await member.TerminateAsync());
    }
}
