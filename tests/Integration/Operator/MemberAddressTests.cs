// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.NetworkInformation;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Net.Client;
using Raft.Operator.Api;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Objects;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Operator.Host.Tests;

/// <summary>Tests IPv6 and external names with members that run as local processes.</summary>
public sealed class MemberAddressTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);
    private static readonly PutRequest Put = new() { Key = ByteString.CopyFromUtf8("key") };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Members_replicate_a_write_using_only_IPv6()
    {
        var addresses = NetworkInterface.GetAllNetworkInterfaces().SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses);
        Assert.SkipUnless(addresses.Any(unicast => unicast.Address.Equals(IPAddress.IPv6Loopback)), "IPv6 is disabled");
        var peers = "";
        var program = ServerProgram.Raft with
        {
            CreateArguments = member => ServerProgram.GetClusterFlags(
                member.Name, member.DataDirectory, member.ClientUrl, member.PeerUrl, peers, "new").Select(ToIPv6),
        };
        // With two members, every write must reach the peer.
        await using var cluster = new LocalCluster(program, size: 2);
        peers = string.Join(',', cluster.Members.Select(member => $"{member.Name}={member.PeerUrl}"));
        cluster.StartAll();

        await Until.NoProblemAsync("a write", Timeout, async stop =>
        {
            using var channel = Connect(ToIPv6(cluster.Members[0].ClientUrl));
            await new KV.KVClient(channel).PutAsync(Put, cancellationToken: stop);
            return null;
        });

        static string ToIPv6(string text) => text.Replace("127.0.0.1", "[::1]", StringComparison.Ordinal);
    }

    /// <summary>Uses an operator-generated certificate and advertised URL. A second loopback address acts as the load balancer.</summary>
    [Fact]
    public async Task An_external_client_can_write_through_the_advertised_URL()
    {
        const string External = "127.0.0.77";
        var resource = new RaftCluster { Metadata = new() { Name = "db", NamespaceProperty = "space" } };
        resource.Spec.ClientService = new ClientServiceSpec { ExternalNames = [External] };
        var (now, lifetime) = (DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        var authority = CertificateFactory.CreateAuthority("authority", now, lifetime);
        var leaf = CertificateFactory.CreateLeaf(authority, "db", CertificateNames.ServerSubjects(resource), now, lifetime);
        string[] flags = [];
        await using var cluster = new LocalCluster(ServerProgram.Raft with { CreateArguments = _ => flags }, size: 1);
        await File.WriteAllTextAsync($"{cluster.Folder}/tls.crt", leaf.CertificatePem, Stop);
        await File.WriteAllTextAsync($"{cluster.Folder}/tls.key", leaf.KeyPem, Stop);
        var member = cluster.Members[0];
        var url = $"https://{External}:{member.ClientPort}";
        var advertise = ServerFlags.Of(resource).Single(flag => flag.StartsWith("--advertise-client-urls", StringComparison.Ordinal))
            .Replace($":{ClusterNames.ClientPort}", $":{member.ClientPort}", StringComparison.Ordinal);
        flags =
        [
            .. ServerProgram.GetClusterFlags(member.Name, member.DataDirectory, url, member.PeerUrl, $"{member.Name}={member.PeerUrl}", "new")
                .Select(flag => flag == $"--advertise-client-urls={url}" ? advertise : flag),
            $"--listen-metrics-urls={member.MetricsUrl}", $"--cert-file={cluster.Folder}/tls.crt", $"--key-file={cluster.Folder}/tls.key",
        ];
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();

        using var root = X509Certificate2.CreateFromPem(authority.CertificatePem);
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.Add(root);
        await Until.NoProblemAsync("a write to the advertised URL", Timeout, async stop =>
        {
            using var channel = Connect(url, trust);
            var list = await new Cluster.ClusterClient(channel).MemberListAsync(new(), cancellationToken: stop);
            Assert.Equal([url], list.Members.Single().ClientURLs);
            await new KV.KVClient(channel).PutAsync(Put, cancellationToken: stop);
            return null;
        });
    }

    private static GrpcChannel Connect(string url, X509ChainPolicy? trust = null) => GrpcChannel.ForAddress(url, new GrpcChannelOptions
    {
        HttpHandler = new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = trust } },
        DisposeHttpClient = true,
    });
}
