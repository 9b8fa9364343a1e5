// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Servers;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Fleets;

/// <summary>Members that demand certificates from their clients and from each other.</summary>
internal sealed class TlsCluster : IAsyncDisposable
{
    private readonly DirectoryInfo _certificates = Directory.CreateTempSubdirectory("raft-bench-");
    private readonly LocalCluster _cluster;

    public TlsCluster(ServerKind kind, DirectoryInfo data, int size = 3)
    {
        using var authority = new TestAuthority("benchmark");
        File.WriteAllText(PathOf("ca.crt"), authority.Certificate.ExportCertificatePem());
        authority.Issue(_certificates.FullName, "member");
        authority.Issue(_certificates.FullName, "client");
        ClientContext = TlsClientStream.CreateContext(PathOf("client.crt"), PathOf("client.key"));
        _cluster = new(kind.Program.With([.. GetFlags("--"), .. GetFlags("--peer-")]), size, data.FullName);

        string[] GetFlags(string side) =>
        [
            $"{side}cert-file={PathOf("member.crt")}", $"{side}key-file={PathOf("member.key")}",
            $"{side}trusted-ca-file={PathOf("ca.crt")}", $"{side}client-cert-auth=true",
        ];
    }

    public IReadOnlyList<LocalMember> Members => _cluster.Members;

    public nint ClientContext { get; }

    public LimitFigures Limits { get; } = new();

    public Task StartAsync()
    {
        _cluster.StartAll();
        return _cluster.WaitUntilReadyAsync();
    }

    /// <summary>Starts a member that has been stopped, and waits until it is ready.</summary>
    public Task RestartAsync(LocalMember member)
    {
        _cluster.Restart(member);
        return _cluster.WaitUntilReadyAsync(member);
    }

    public double[] ReadCpuSeconds() => [.. Members.Select(static member => Usage.Of(member.Process!).Cpu.TotalSeconds)];

    /// <summary>Waits until a member says that it leads.</summary>
    public async Task<(LocalMember Member, ulong Term)> FindLeaderAsync(AllEndpoints client, CancellationToken stop)
    {
        while (true)
        {
            var (index, channel) = await client.PickAsync(stop);
            var asking = new Maintenance.MaintenanceClient(channel).StatusAsync(new(), cancellationToken: stop).ResponseAsync;
            await ((Task)asking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (asking is { IsCompletedSuccessfully: true } && await asking is var status && status.Leader == status.Header.MemberId)
                return (Members[index], status.RaftTerm);
            await Task.Delay(AllEndpoints.RetryPause, stop);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _certificates.Delete(recursive: true);
    }

    private string PathOf(string name) => Path.Combine(_certificates.FullName, name);
}
