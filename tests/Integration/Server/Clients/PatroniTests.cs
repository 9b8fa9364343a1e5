// SPDX-License-Identifier: Apache-2.0

using System.Runtime.Versioning;
using System.Text.Json.Nodes;

namespace Raft.Server.Tests.Clients;

/// <summary>Runs Patroni and PostgreSQL against members with the flags of the operator's client modes.</summary>
[SupportedOSPlatform("linux")]
[Trait("Needs", "extras")]
public sealed class PatroniTests
{
    private const string LeaderKey = "/service/db/leader";

    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    public async Task Keeps_its_leader_through_a_rolling_restart_with_a_password_and_no_certificate(string scheme)
    {
        using var tls = new TlsFolder();
        tls.Authority.Issue(tls.GetPath(""), "root");
        string[] flags = [$"--trusted-ca-file={tls.AuthorityFile}", "--client-cert-auth", "--client-cert-optional", "--require-auth"];
        await using var cluster = new LocalCluster(ServerProgram.Raft.With([.. tls.Options, .. flags]), size: 3);
        foreach (var member in cluster.Members)
        {
            var url = $"{scheme}://127.0.0.1:{member.ClientPort}";
            cluster.Start(member, options: [$"--listen-client-urls={url},{member.ClientUrl}", $"--advertise-client-urls={url}"]);
        }

        await cluster.WaitUntilReadyAsync();
        string[] root = ["--cacert", tls.AuthorityFile, "--cert", tls.GetPath("root.crt"), "--key", tls.GetPath("root.key")];
        Task<string> RunAsync(string command) => Etcdctl.RunAsync(cluster.Endpoints, [.. root, .. command.Split(' ')]);
        async Task<JsonNode?> ReadLeaderAsync() => JsonNode.Parse(await RunAsync($"get {LeaderKey} -w json"))!["kvs"]?[0];
        foreach (var command in (string[])
        [
            "user add --no-password root", "user grant-role root root", "user add patroni:secret", "role add patroni",
            "role grant-permission patroni readwrite /service/ --prefix", "user grant-role patroni patroni", "auth enable",
        ])
        {
            await RunAsync(command);
        }

        var folder = Directory.CreateTempSubdirectory("raft-patroni-");
        await using var patroni = Patroni.Start(
            folder, scheme, cluster.Members.Select(member => member.ClientPort), tls.AuthorityFile);
        try
        {
            await Patroni.WaitForRenewalAsync(patroni);
            var before = await ReadLeaderAsync();
            foreach (var member in cluster.Members)
            {
                await member.Process!.TerminateAsync();
                await Patroni.WaitForRenewalAsync(patroni);
                cluster.Restart(member);
                await cluster.WaitUntilReadyAsync();
            }

            await Patroni.WaitForRenewalAsync(patroni);
            Assert.Equal(before!.ToJsonString(), (await ReadLeaderAsync())?.ToJsonString());
            Assert.DoesNotContain("demot", patroni.Output, StringComparison.OrdinalIgnoreCase);
        }
        finally
        {
            await patroni.TerminateAsync(); // also stops PostgreSQL
            folder.Delete(recursive: true);
        }
    }
}
