// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;
using Raft.Processes;

namespace Raft.Operator.Effects.Tests;

/// <summary>
/// A server process that runs with the same command line as a pod, except that it listens on a dedicated loopback address.
/// </summary>
internal sealed class MemberProcess : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-member-");
    private readonly ChildProcess _process;

    /// <summary>Starts the server with the certificates that are currently mounted into the pod.</summary>
    public MemberProcess(RaftCluster cluster, string pod, string address, IssuedSecrets? mounted)
    {
        Address = address;
        if (mounted is not null)
        {
            Mount(mounted.Server, "server");
            Mount(mounted.Peer, "peer");
        }

        _process = ChildProcess.Start(ServerProgram.Raft.Path, ServerFlags.Of(cluster).Select(flag => flag
            .Replace("$(POD_NAME)", pod, StringComparison.Ordinal)
            .Replace("$(POD_NAMESPACE)", cluster.Metadata.NamespaceProperty, StringComparison.Ordinal)
            .Replace(ServerFlags.AnyAddress, address, StringComparison.Ordinal)
            .Replace(ServerFlags.VolumePath, _folder.FullName, StringComparison.Ordinal)
            .Replace(ServerFlags.TlsPath, _folder.FullName, StringComparison.Ordinal)));
    }

    public string Address { get; }

    public string Output => _process.Output;

    /// <summary>Stops all responses, but leaves the connections open, as a failed node does.</summary>
    public Task SuspendAsync() => _process.SuspendAsync();

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private void Mount(V1Secret secret, string folder)
    {
        var target = _folder.CreateSubdirectory(folder);
        foreach (var (name, value) in secret.Data)
            File.WriteAllBytes(Path.Combine(target.FullName, name), value);
    }
}
