// SPDX-License-Identifier: Apache-2.0

using k8s;
using Raft.Operator.Api;
using Raft.Operator.Host.Tests.Kubernetes;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Host.Tests.Charts;

public sealed class ClusterChartTests(ApiServer server)
{
    private const string TwoIssuers = "certManager.issuerRef.name=clients,certManager.peerIssuerRef.name=peers";

    [Fact]
    public async Task The_default_values_create_a_valid_cluster_with_three_members()
    {
        var cluster = await RenderAsync();
        Assert.Equal("charted", cluster.Metadata.Name);
        Assert.Equal(3, cluster.Spec.Replicas);
        Assert.NotEmpty(cluster.Spec.Version);
        Assert.Empty(SpecValidator.Validate(cluster));
    }

    [Fact]
    public async Task Copies_values_to_the_spec_without_loss_of_precision()
    {
        var cluster = await RenderAsync(
            "--set",
            "replicas=5,image=registry.example/raft,version=v2,storage.size=20Gi,storage.retention.whenDeleted=Delete,tls.enabled=false",
            "--set", "serverOptions.quotaBackendBytes=8589934592,podLabels.team=x",
            "--set-string", "serverOptions.extraFlags.max-request-bytes=2000000",
            "--set-json", """placement={"topologySpreadConstraints":[],"tolerations":[{"key":"data","operator":"Exists"}]}""");
        Assert.Equal(5, cluster.Spec.Replicas);
        Assert.Equal(("registry.example/raft", "v2"), (cluster.Spec.Image, cluster.Spec.Version));
        Assert.Equal(("20Gi", VolumeRetentionSpec.Delete), (cluster.Spec.Storage.Size, cluster.Spec.Storage.Retention.WhenDeleted));
        Assert.Equal(8589934592, cluster.Spec.ServerOptions!.QuotaBackendBytes);
        Assert.Equal("2000000", cluster.Spec.ServerOptions.ExtraFlags!["max-request-bytes"]);
        Assert.False(cluster.Spec.Tls.Enabled);
        Assert.Empty(cluster.Spec.Placement!.TopologySpreadConstraints!);
        Assert.Equal("data", cluster.Spec.Placement.Tolerations!.Single().Key);
        Assert.Equal("x", cluster.Spec.PodLabels!["team"]);
    }

    /// <summary>On OpenShift, the IDs are either omitted or ten digits long. Helm must not render them in scientific notation.</summary>
    [Theory]
    [InlineData("", 65532L, 65532L)]
    [InlineData("securityContext.runAsUser=null,securityContext.runAsGroup=null,securityContext.fsGroup=null", null, null)]
    [InlineData("securityContext.runAsUser=1000680000,securityContext.fsGroup=null", 1000680000L, null)]
    public async Task The_user_and_groups_can_be_changed_or_omitted(string setting, long? user, long? group)
    {
        var context = (await RenderAsync("--set", setting)).Spec.SecurityContext!;
        Assert.Equal((user, group), (context.RunAsUser, context.FsGroup));
    }

    [Theory]
    [InlineData("replicas=0")]
    [InlineData("replica=3")]
    [InlineData("storage.size=lots")]
    [InlineData("storage.retention.whenDeleted=Perhaps")]
    [InlineData("tls.enabeld=true")]
    [InlineData("nameOverride=a-name-of-more-than-forty-characters-is-too-long")]
    public async Task Rejects_invalid_values(string setting)
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => RenderAsync("--set", setting));
        Assert.Contains("schema", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Accepts_numbers_for_resources_and_extra_flags()
    {
        // Like a values file, --set-json yields floating-point numbers, which Helm could render as 2e+06.
        var cluster = await RenderAsync(
            "--set-json", "serverOptions.extraFlags.max-request-bytes=2000000", "--set-json", """resources.limits={"cpu":0.5}""");

        Assert.Equal("2000000", cluster.Spec.ServerOptions!.ExtraFlags!["max-request-bytes"]);
        Assert.Equal("0.5", cluster.Spec.Resources!.Limits!["cpu"]);
    }

    [Theory]
    [InlineData("replicas=1", "with 1 member.")]
    [InlineData("tls.enabled=false", "http://charted-client.x.svc:2379")]
    [InlineData("tls.enabled=true", "Secret charted-client-tls")]
    [InlineData("storage.retention.whenDeleted=Delete", "volumes are deleted, too")]
    [InlineData("storage.retention.whenDeleted=Retain", "volumes are retained")]
    public async Task The_install_notes_reflect_the_values(string setting, string expected) =>
        Assert.Contains(expected, await Helm.NotesAsync(server, "charts/raft-cluster", "--set", setting), StringComparison.Ordinal);

    [Fact]
    public async Task Certificates_fill_the_clusters_Secrets_and_have_the_names_that_the_operator_would_issue()
    {
        var text = await Helm.RunAsync(
            "template", "charted", Repository.Find("charts/raft-cluster"), "--namespace", "x", "--set",
            "certManager.enabled=true,certManager.issuerRef.name=clients,certManager.peerIssuerRef.name=peers",
            "--set", "tls.extraSubjectNames={db.example.com,192.0.2.1},clientService.type=NodePort,clientService.nodePort=32379");
        var documents = text.Split("---\n", StringSplitOptions.RemoveEmptyEntries);
        var cluster = KubernetesYaml.Deserialize<RaftCluster>(
            documents.Single(one => one.Contains("\nkind: RaftCluster", StringComparison.Ordinal)));
        var certificates = documents.Where(one => one.Contains("\nkind: Certificate", StringComparison.Ordinal))
            .Select(one => KubernetesYaml.Deserialize<Certificate>(one).Spec).ToDictionary(spec => spec.SecretName);
        var secrets = CertificateNames.Of(cluster);

        Assert.Equal(["clients", "peers", "clients"], secrets.Leaves.Select(name => certificates[name].IssuerRef["name"]));
        Assert.Equal(CertificateNames.ServerSubjects(cluster), Subjects(secrets.Server));
        Assert.Equal(CertificateNames.PeerSubjects(cluster), Subjects(secrets.Peer));
        Assert.Contains("192.0.2.1", certificates[secrets.Server].IpAddresses);
        Assert.Equal(new() { ["algorithm"] = "ECDSA", ["size"] = "256" }, KeyOf(certificates[secrets.Peer]));

        // With a common root in ca.crt, only the name distinguishes a peer from a client.
        Assert.Equal([secrets.Peer], secrets.Leaves.Where(name => ServerFlags.AllowsPeer(cluster.Spec, certificates[name].CommonName, [])));
        Assert.Equal(32379, new DesiredState(cluster).ClientService.Spec.Ports.Single().NodePort);

        IEnumerable<string> Subjects(string secret) =>
            certificates[secret].DnsNames.Concat(certificates[secret].IpAddresses).Order(StringComparer.Ordinal);
    }

    [Theory]
    [InlineData("", "2048")]
    [InlineData(",certManager.privateKey.size=4096", "4096")]
    public async Task The_key_algorithm_is_a_value(string settings, string size)
    {
        var text = await Helm.RunAsync(
            "template", "charted", Repository.Find("charts/raft-cluster"), "--show-only=templates/certificates.yaml", "--set",
            $"certManager.enabled=true,{TwoIssuers},certManager.privateKey.algorithm=RSA{settings}");
        Assert.All(text.Split("---\n", StringSplitOptions.RemoveEmptyEntries), document => Assert.Equal(
            new() { ["algorithm"] = "RSA", ["size"] = size }, KeyOf(KubernetesYaml.Deserialize<Certificate>(document).Spec)));
    }

    [Theory]
    [InlineData(TwoIssuers + ",certManager.privateKey.algorithm=Ed25519", "must be ECDSA or RSA")]
    [InlineData("certManager.issuerRef.name=a", "peerIssuerRef.name")]
    [InlineData("certManager.issuerRef.name=a,certManager.peerIssuerRef.name=a,certManager.peerIssuerRef.kind=Issuer", "CA of its own")]
    public async Task Certificates_need_two_issuers_and_a_supported_key(string issuers, string cause)
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => RenderAsync("--set", $"certManager.enabled=true,{issuers}"));
        Assert.Contains(cause, error.Message, StringComparison.Ordinal);
    }

    private static Dictionary<string, string> KeyOf(CertificateSpec spec) =>
        spec.PrivateKey.Where(field => field.Key is "algorithm" or "size").ToDictionary();

    private static async Task<RaftCluster> RenderAsync(params string[] settings)
    {
        var text = await Helm.RunAsync(["template", "charted", Repository.Find("charts/raft-cluster"), "--namespace", "x", .. settings]);
        return KubernetesYaml.Deserialize<RaftCluster>(text);
    }

    public sealed class Certificate
    {
        public CertificateSpec Spec { get; set; } = new();
    }

    public sealed class CertificateSpec
    {
        public string SecretName { get; set; } = "";

        public IDictionary<string, string> IssuerRef { get; set; } = new Dictionary<string, string>();

        public string CommonName { get; set; } = "";

        public IDictionary<string, string> PrivateKey { get; set; } = new Dictionary<string, string>();

        public IList<string> DnsNames { get; set; } = [];

        public IList<string> IpAddresses { get; set; } = [];
    }
}
