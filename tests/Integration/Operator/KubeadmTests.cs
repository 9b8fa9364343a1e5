// SPDX-License-Identifier: Apache-2.0

using k8s;
using Raft.Operator.Host.Tests.Kubernetes;
using Raft.Processes;

namespace Raft.Operator.Host.Tests;

/// <summary>Stores the objects of a real API server in members that have the flags and the certificates of kubeadm.</summary>
public sealed class KubeadmTests
{
    [Fact]
    public async Task The_API_server_runs_on_three_members_and_survives_the_loss_of_one()
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft, 3);
        var pki = Directory.CreateDirectory($"{cluster.Folder}/pki/etcd").Parent!.FullName;
        using var authority = new TestAuthority("etcd-ca");
        await File.WriteAllTextAsync($"{pki}/etcd/ca.crt", authority.Certificate.ExportCertificatePem());
        authority.Issue($"{pki}/etcd", "server");
        authority.Issue($"{pki}/etcd", "peer");
        authority.Issue(pki, "apiserver-etcd-client", TestAuthority.ClientUsage);
        cluster.Members.ForEach(member => member.ClientScheme = member.PeerScheme = "https");
        cluster.Program = ServerProgram.Raft.With(
            $"--cert-file={pki}/etcd/server.crt", $"--key-file={pki}/etcd/server.key", $"--trusted-ca-file={pki}/etcd/ca.crt",
            $"--peer-cert-file={pki}/etcd/peer.crt", $"--peer-key-file={pki}/etcd/peer.key", $"--peer-trusted-ca-file={pki}/etcd/ca.crt",
            "--client-cert-auth=true", "--peer-client-cert-auth=true", "--feature-gates=InitialCorruptCheck=true", "--snapshot-count=10000",
            "--watch-progress-notify-interval=5s");
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await using var server = new ApiServer
        {
            StoreFlags =
            [
                $"--etcd-servers={cluster.Endpoints}", $"--etcd-cafile={pki}/etcd/ca.crt",
                $"--etcd-certfile={pki}/apiserver-etcd-client.crt", $"--etcd-keyfile={pki}/apiserver-etcd-client.key",
            ],
        };
        await server.InitializeAsync();

        var before = await server.NewNamespaceAsync();
        await cluster.Members[0].Process!.TerminateAsync();
        var after = await server.NewNamespaceAsync();

        var names = (await server.Admin.CoreV1.ListNamespaceAsync()).Items.Select(each => each.Metadata.Name);
        Assert.Superset(new HashSet<string> { before, after }, names.ToHashSet());
    }
}
