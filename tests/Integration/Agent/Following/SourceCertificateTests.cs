// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Following;
using Raft.AgentApi;
using Raft.Client;
using Raft.Processes;

namespace Raft.Agent.Tests.Following;

[Trait("Needs", "programs")]
public sealed class SourceCertificateTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;
    private readonly TestAuthority _authority = new("current"), _former = new("former");

    public SourceCertificateTests()
    {
        _authority.Issue(_folder, "member");
        _former.Issue(_folder, "outdated");
        File.WriteAllText($"{_folder}/current.crt", _authority.Certificate.ExportCertificatePem());
        File.WriteAllText($"{_folder}/former.crt", _former.Certificate.ExportCertificatePem());
    }

    private string[] SourceFlags =>
    [
        $"--cert-file={_folder}/member.crt", $"--key-file={_folder}/member.key", $"--trusted-ca-file={_folder}/current.crt",
        "--client-cert-auth",
    ];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _authority.Dispose();
        _former.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_source_that_rejects_the_certificate_rules_out_a_forced_promotion_until_it_has_stopped()
    {
        await using var source = await LocalCluster.StartAsync(1, SourceFlags);
        await using var pair = new StandbyPair(isEtcd: false);
        await pair.Standby.StartMembersAsync();
        await FollowAsync("member");
        await pair.WaitAsync("the comparison", static status => status.State.Report.IsCompared);

        await FollowAsync("outdated");
        var since = (await pair.ReadAsync()).NowUnixMs;
        await pair.WaitAsync("more than the silence", status => status.NowUnixMs > since + 12_000);

        Assert.Contains("rejects the agent's certificate (CN=outdated", (await pair.PromoteAsync(expected: 75, "--force")).Error);
        await source.Members[0].Process!.KillAsync();
        await pair.WaitAsync("silence", static status => !status.State.HasSourceAt(status.NowUnixMs));
        await pair.PromoteAsync("--force");

        Task FollowAsync(string name) => pair.Standby.StartAgentAsync(
            source.Endpoints, $"--source-cacert={_folder}/current.crt", $"--source-cert={_folder}/{name}.crt",
            $"--source-key={_folder}/{name}.key");
    }

    [Fact]
    public async Task A_refusal_by_either_side_names_its_cause()
    {
        await using var source = await LocalCluster.StartAsync(1, SourceFlags);

        Assert.Null(await SourceHandshake.FindRefusalAsync(Describe(source.Endpoints, "current", "member"), Stop));
        Assert.Null(await SourceHandshake.FindRefusalAsync(Describe($"https://127.0.0.1:{FreePort.Take()}", "current", "member"), Stop));
        Assert.Contains("not in former.crt", await SourceHandshake.FindRefusalAsync(Describe(source.Endpoints, "former", "member"), Stop));
        Assert.Contains("cannot read", await SourceHandshake.FindRefusalAsync(Describe(source.Endpoints, "current", "missing"), Stop));
    }

    /// <summary>The certificate is valid for an hour before and after its creation.</summary>
    [Fact]
    public void The_agent_warns_in_the_last_sixth_of_the_lifetime()
    {
        var member = Describe("https://127.0.0.1:1", "current", "member");

        Assert.Null(SourceHandshake.WarnOfExpiry(member, DateTimeOffset.UtcNow.AddMinutes(30)));
        Assert.StartsWith(FollowTask.ExpiryWarning, SourceHandshake.WarnOfExpiry(member, DateTimeOffset.UtcNow.AddMinutes(45)));
    }

    private MemberChannel Describe(string url, string authority, string own) => new(new(url))
    {
        ReadTls = new ClientCertificates($"{_folder}/{authority}.crt", $"{_folder}/{own}.crt", $"{_folder}/{own}.key").Read,
    };
}
