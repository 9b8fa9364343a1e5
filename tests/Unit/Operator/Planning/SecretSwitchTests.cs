// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

public sealed class SecretSwitchTests
{
    private readonly OperatorSimulation _run = new(seed: 1, TestResources.Cluster(configure: spec => spec.Tls.Enabled = true));

    public SecretSwitchTests()
    {
        Provide("old", "clients", "peers");
        Request("old");
        _run.Settle();
    }

    private IEnumerable<string?> MountedSecrets =>
        _run.Kubernetes.Pods.Values.Select(pod => PodTemplateBuilder.FindSecrets(pod.Template.Spec)?.Peer).Distinct();

    [Fact]
    public void Secrets_from_the_same_CAs_are_rolled_out_without_losing_the_quorum()
    {
        Request("new");
        _run.Run(5);
        Assert.Contains("waiting for secret new-server", _run.Plan().Step.Reason);
        Assert.Null(Read(ConditionTypes.Stalled));

        Provide("new", "clients", "peers");
        _run.RunUntil(() => !_run.Raft.HasQuorum || _run.Plan().Step is Step.Nothing);

        Assert.True(_run.Raft.HasQuorum);
        Assert.Equal(["new-peer"], MountedSecrets);
    }

    [Theory]
    [InlineData("others", "peers", "old-server lacks the CA of the certificate in secret new-operator")]
    [InlineData("clients", "others", "old-peer lacks the CA of the certificate in secret new-peer")]
    public void Secrets_from_another_CA_stall_while_the_cluster_keeps_its_own_and_is_repaired(string clients, string peers, string cause)
    {
        Provide("new", clients, peers);
        Request("new");
        _run.Run(5);
        Assert.Equal("SecretsNotTrusted", Read(ConditionTypes.Stalled)?.Reason);
        Assert.Contains(cause, Read(ConditionTypes.Stalled)!.Message);

        _run.Inject(VolumeFault.DataDamaged, 1);
        _run.Run(300);
        Assert.Equal(3, _run.Raft.Voters.Count(_run.Raft.IsRunning));
        Assert.Equal(["old-peer"], MountedSecrets);
        Assert.Equal("old-operator", Certificates.CertificateNames.Of(_run.Cluster).Client);

        Request("old");
        _run.Settle();
        Assert.Null(Read(ConditionTypes.Stalled));
    }

    [Fact]
    public void An_allowlist_that_excludes_the_running_members_is_not_rolled_out()
    {
        Provide("new", "clients", "peers");
        Request("new");
        AllowPeer("new-peer");
        var pods = _run.Kubernetes.Pods.Values.Select(pod => pod.Uid).ToList();

        _run.Run(60);

        Assert.Contains("exclude the running members (old-peer)", Read(ConditionTypes.Stalled)!.Message);
        Assert.Equal(pods, _run.Kubernetes.Pods.Values.Select(pod => pod.Uid));
    }

    [Fact]
    public void A_parked_cluster_wakes_with_any_Secrets_and_their_allowlist()
    {
        AllowPeer("old-peer");
        _run.Settle();
        Provide("new", "others", "other peers");
        Request("new");
        AllowPeer("new-peer");
        _run.ChangeSpec(spec => spec.Hibernated = true);
        _run.RunUntil(() => _run.Plan().Step is Step.Nothing);

        _run.ChangeSpec(spec => spec.Hibernated = false);
        _run.RunUntil(() => _run.Kubernetes.Pods.Count == 3);

        Assert.Equal(["new-peer"], MountedSecrets);
        Assert.Equal(
            "--peer-cert-allowed-cn=new-peer",
            _run.Kubernetes.StatefulSet!.Spec.Template.Spec.Containers[0].Args.Single(one => one.Contains("allowed-cn")));
        _run.Settle();
    }

    [Fact]
    public void Expired_certificates_are_replaced_although_no_member_responds()
    {
        _run.Secrets.Clear();
        Provide("old", "clients", "peers", isExpired: true);
        _run.LostResponses = 100;
        Provide("new", "others", "other peers");
        Request("new");

        _run.RunUntil(() => _run.Kubernetes.Pods.Count == 3 && MountedSecrets.SequenceEqual(["new-peer"]), secondsMax: 50);

        _run.LostResponses = 0;
        _run.Settle();
        Assert.Null(_run.Cluster.Status.Secrets!.ReplacesExpired);
    }

    [Fact]
    public void A_certificate_that_was_renewed_under_another_CA_is_named_as_the_cause_of_a_lockout()
    {
        _run.Secrets[_run.Secrets.FindIndex(secret => secret.Name == "old-operator")] = Secret("old-operator", "others");
        _run.LostResponses = 100;

        _run.Run(2);

        Assert.Contains("old-server lacks the CA of the certificate in secret old-operator", Read(ConditionTypes.Stalled)!.Message);
    }

    [Fact]
    public void A_common_root_is_reported_until_all_members_restrict_the_names_of_peers()
    {
        Assert.Null(Read(ConditionTypes.PeerPortExposed));
        _run.Secrets.Clear();
        Provide("old", "root", "root");
        _run.Settle();
        Assert.Equal((true, true), (Read(ConditionTypes.PeerPortExposed)!.Status, Read(ConditionTypes.Ready)!.Status));

        AllowPeer("old-peer");
        _run.Run(2);
        Assert.True(Read(ConditionTypes.PeerPortExposed)!.Status);
        _run.Settle();
        Assert.False(Read(ConditionTypes.PeerPortExposed)!.Status);
    }

    private static SecretView Secret(string name, string authority, bool isExpired = false) => new()
    {
        Name = name,
        CommonName = name,
        Certificate = new(name, null, TestResources.Start, TestResources.Start.AddDays(90), []),
        ExpiresAt = TestResources.Start.AddDays(isExpired ? -1 : 90),
        Trusted = [authority],
        Authorities = [new("CN=ca", authority)],
        Issuers = [new("CN=ca", authority)],
        Ownership = Ownership.Of(new k8s.Models.V1Secret { Metadata = TestResources.Metadata(name, owner: null) }),
    };

    private void Provide(string set, string clients, string peers, bool isExpired = false) => _run.Secrets.AddRange(
        Secret($"{set}-server", clients, isExpired), Secret($"{set}-peer", peers, isExpired),
        Secret($"{set}-operator", clients, isExpired));

    private void Request(string set) => _run.ChangeSpec(spec =>
        (spec.Tls.ServerSecretName, spec.Tls.PeerSecretName, spec.Tls.OperatorSecretName) =
            ($"{set}-server", $"{set}-peer", $"{set}-operator"));

    private void AllowPeer(string name) => _run.ChangeSpec(spec =>
        spec.ServerOptions = new() { ExtraFlags = new Dictionary<string, string> { ["peer-cert-allowed-cn"] = name } });

    private Finding? Read(string type) => Finding.Read(_run.Cluster.Status.Conditions, type);
}
