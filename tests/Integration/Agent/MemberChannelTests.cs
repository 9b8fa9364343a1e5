// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Members;
using Raft.Agent.Tests.Stores;
using Raft.AgentApi;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests;

public sealed class MemberChannelTests
{
    [Fact]
    public async Task A_channel_verifies_the_server_certificate_and_uses_renewed_certificates()
    {
        await using var secrets = await TestBucket.CreateAsync(StoreKind.Volume);
        using TestAuthority authority = new("current"), former = new("former");
        var trusted = secrets.WriteSecret("trusted.crt", authority.Certificate.ExportCertificatePem());
        var folder = Path.GetDirectoryName(trusted)!;
        authority.Issue(folder, "member");
        await using var cluster = await LocalCluster.StartAsync(
            size: 1, $"--cert-file={folder}/member.crt", $"--key-file={folder}/member.key", $"--trusted-ca-file={trusted}");
        var port = cluster.Members[0].ClientPort;
        using var channel = new MemberAccess([], folder).Open(new("a", $"https://localhost:{port}", "127.0.0.1"));
        using var wrongName = new MemberAccess([], folder).Open(new("a", $"https://127.0.0.2:{port}", "127.0.0.1"));

        await Assert.ThrowsAsync<RpcException>(() => CallAsync(channel, issuer: former, trust: authority));
        await Assert.ThrowsAsync<RpcException>(() => CallAsync(channel, issuer: authority, trust: former));
        await Assert.ThrowsAsync<RpcException>(() => CallAsync(wrongName, issuer: authority, trust: authority));
        await CallAsync(channel, issuer: authority, trust: authority);

        async Task CallAsync(ChannelBase member, TestAuthority issuer, TestAuthority trust)
        {
            issuer.Issue(folder, "tls");
            secrets.WriteSecret("ca.crt", trust.Certificate.ExportCertificatePem());
            await new Maintenance.MaintenanceClient(member).StatusAsync(new());
        }
    }
}
