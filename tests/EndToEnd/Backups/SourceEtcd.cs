// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using k8s.Models;
using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests.Backups;

/// <summary>An etcd server on this machine that pods can reach.</summary>
internal sealed class SourceEtcd : IAsyncDisposable
{
    private const string PeerUrl = "http://127.0.0.1:32580";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-source-");
    private readonly Process _process;

    private SourceEtcd(string program, string address, PodDialer dialer)
    {
        Url = $"http://{address}:2379";
        _process = Process.Start(
            program,
            [
                $"--data-dir={_folder.FullName}", "--log-level=error", $"--listen-client-urls={Url}", $"--advertise-client-urls={Url}",
                $"--listen-peer-urls={PeerUrl}", $"--initial-advertise-peer-urls={PeerUrl}", $"--initial-cluster=default={PeerUrl}",
            ]);
        var endpoint = new V1Pod { Metadata = new() { Name = "etcd" }, Status = new() { PodIP = address } };
        Connection = new MemberConnection(endpoint, address, identity: null, dialer);
    }

    public string Url { get; }

    public MemberConnection Connection { get; }

    public static async Task<SourceEtcd> StartAsync(KubernetesAccess kubernetes)
    {
        var address = await kubernetes.Machine.GetHostAddressAsync();
        var program = await Command.RunAsync(Path.Combine(kubernetes.Repository, "operator/deploy/etcd.sh"), []);
        var etcd = new SourceEtcd(program.Trim(), address.ToString(), new PodDialer(kubernetes.Client, forward: false));
        try
        {
            // etcdctl waits for the connection, and then for a leader.
            await Command.RunAsync("etcdctl", ["--endpoints", etcd.Url, "--dial-timeout=1m", "--command-timeout=1m", "get", "ready"]);
            return etcd;
        }
        catch
        {
            await etcd.DisposeAsync();
            throw;
        }
    }

    public async Task<byte[]> SaveSnapshotAsync()
    {
        var file = Path.Combine(_folder.FullName, "snapshot.db");
        await Command.RunAsync("etcdctl", ["--endpoints", Url, "snapshot", "save", file]);
        return await File.ReadAllBytesAsync(file);
    }

    public Task StopAsync()
    {
        _process.Kill();
        return _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Connection.Dispose();
        await StopAsync();
        _process.Dispose();
        _folder.Delete(recursive: true);
    }
}
