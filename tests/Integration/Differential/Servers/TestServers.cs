// SPDX-License-Identifier: Apache-2.0

using Raft.Processes;

namespace Raft.Differential.Tests.Servers;

/// <summary>Starts the compared servers, each as a single-member cluster.</summary>
internal static class TestServers
{
    /// <summary>A tmpfs directory for the data, if available. These tests do not depend on disk speed or durability.</summary>
    private static readonly string? DataFolder = Directory.Exists("/dev/shm") ? "/dev/shm" : null;

    /// <summary>The valid targets of a downgrade depend on the reported version, so the server reports 3.5 if the reference does.</summary>
    public static Task<LocalCluster> StartRaftAsync(params string[] options) =>
        StartAsync(EtcdRelease.IsAtLeast(3, 6) ? ServerProgram.Raft : ServerProgram.Raft.With("--reported-etcd-version=3.5.30"), options);

    public static Task<LocalCluster> StartEtcdAsync(params string[] options) =>
        StartAsync(ServerProgram.Etcd.With("--unsafe-no-fsync"), options);

    /// <summary>Adds a learner, which becomes the last member of the cluster.</summary>
    public static async Task<LocalCluster> WithLearnerAsync(Task<LocalCluster> starting)
    {
        var cluster = await starting;
        try
        {
            await cluster.AddLearnerAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static Task<LocalCluster> StartAsync(ServerProgram program, string[] options) =>
        LocalCluster.StartAsync(program.With(["--log-level=warn", "--bcrypt-cost=4", .. options]), parentFolder: DataFolder);
}
