// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Tests;

public sealed class SpecValidatorTests
{
    private static readonly Dictionary<string, Action<RaftClusterSpec>> InvalidSpecs = new()
    {
        ["spec.replicas must be at least 1"] = spec => spec.Replicas = 0,
        ["spec.image is empty"] = spec => spec.Image = " ",
        ["spec.image must not contain a tag or digest; move '1.0' to spec.version"] = spec => spec.Image = "localhost:5000/raft:1.0",
        ["spec.resources.requests.memory (1Gi) exceeds its limit (512Mi); lower the request or raise the limit"] = spec =>
            spec.Resources = Resources("""{"requests": {"memory": "1Gi"}, "limits": {"memory": "512Mi"}}"""),
        ["spec.resources.limits.memory is too small: '512m'; write mebibytes as in 512Mi, because m means a thousandth"] = spec =>
            spec.Resources = Resources("""{"limits": {"memory": "512m"}}"""),
        ["spec.resources.limits.cpu is not a quantity: '[1]'; expected a value such as 0.5, 500m or 2Gi"] = spec =>
            spec.Resources = Resources("""{"limits": {"cpu": [1]}}"""),
        ["spec.compaction replaces the auto-compaction flags; remove them from spec.serverOptions.extraFlags"] = spec =>
            (spec.Compaction, spec.ServerOptions) = (new() { Retention = "1h" }, ExtraFlag("auto-compaction-retention")),
        ["spec.version is empty"] = spec => spec.Version = "",
        ["spec.bootstrap must contain exactly one of backup, etcd, etcdSnapshot and follow"] = spec => spec.Bootstrap = new(),
        ["spec.bootstrap.backup must contain exactly one of name and storeRef"] = spec => spec.Bootstrap = new() { Backup = new() },
        ["clusterName, clusterNamespace and clusterId in spec.bootstrap.backup require storeRef"] = spec =>
            spec.Bootstrap = new() { Backup = new() { Name = "a", ClusterId = "c1" } },
        ["spec.bootstrap.backup.target must contain exactly one of latest, time, revision and logIndex"] = spec =>
            spec.Bootstrap = new() { Backup = new() { Name = "a", Target = new() { Latest = true, Revision = 1 } } },
        ["spec.bootstrap.etcd.endpoints is invalid: expected http://host:port or https://host:port, got 'localhost:2379'"] = spec =>
            spec.Bootstrap = new() { Etcd = new() { Endpoints = ["localhost:2379"] } },
        ["spec.storage.size is invalid: expected a size such as 8Gi, got '8 Gi'"] = spec => spec.Storage.Size = "8 Gi",
        ["spec.resources.limits.memory is not a quantity: 'much'; expected a value such as 0.5, 500m or 2Gi"] = spec =>
            spec.Resources = new ResourceRequirementsSpec { Limits = new Dictionary<string, string> { ["memory"] = "much" } },
        ["spec.tls must contain serverSecretName, peerSecretName and operatorSecretName together, or none of them"] = spec =>
            spec.Tls.ServerSecretName = "mine",
        ["spec.clientService.externalNames contains 'https://db', which is neither a DNS name nor an IP address"] = spec =>
            spec.ClientService = new ClientServiceSpec { ExternalNames = ["db.example.com", "::1", "https://db"] },
        ["spec.serverOptions.extraFlags.--name is reserved for the operator"] = spec => spec.ServerOptions = ExtraFlag("--name"),
        // This flag would make the members reject the operator's certificate.
        ["spec.serverOptions.extraFlags.client-cert-allowed-hostname is reserved for the operator"] = spec =>
            spec.ServerOptions = ExtraFlag("client-cert-allowed-hostname"),
        ["spec.serverOptions.extraFlags.a b is not a valid flag name"] = spec => spec.ServerOptions = ExtraFlag("a b"),
        ["the election timeout must be at least five times the heartbeat interval (100 ms), got 499 ms"] = spec =>
            spec.ServerOptions = new ServerOptionsSpec { ElectionTimeoutMilliseconds = 499 },
        ["the election timeout must be at least five times the heartbeat interval (201 ms), got 1000 ms"] = spec =>
            spec.ServerOptions = new ServerOptionsSpec { HeartbeatIntervalMilliseconds = 201 },
        ["the election timeout must be at least five times the heartbeat interval (110 ms), got 549 ms"] = spec =>
            spec.ServerOptions = new ServerOptionsSpec { HeartbeatIntervalMilliseconds = 110, ElectionTimeoutMilliseconds = 549 },
    };

    public static TheoryData<string> Problems => [.. InvalidSpecs.Keys];

    [Theory]
    [MemberData(nameof(Problems))]
    public void Reports_the_expected_error_for_each_invalid_spec(string problem) =>
        Assert.Equal([problem], SpecValidator.Validate(TestResources.Cluster(configure: InvalidSpecs[problem])));

    [Fact]
    public void Accepts_a_minimal_spec() => Assert.Empty(SpecValidator.Validate(TestResources.Cluster()));

    [Theory]
    [InlineData("1", "1")]
    [InlineData("0.5", "500m")]
    [InlineData("\".5\"", "500m")]
    [InlineData("1e3", "1000")]
    [InlineData("1073741824", "1Gi")]
    [InlineData("\"1.5Gi\"", "1536Mi")]
    public void Accepts_quantities_with_and_without_quotes(string json, string expected)
    {
        var cluster = TestResources.Cluster(configure: spec => spec.Resources = Resources($$"""{"limits": {"cpu": {{json}} } }"""));

        Assert.Empty(SpecValidator.Validate(cluster));
        var limit = new DesiredState(cluster).Template.Spec.Containers[0].Resources.Limits["cpu"];
        Assert.Equal(new ResourceQuantity(expected).ToDecimal(), limit.ToDecimal());
    }

    [Theory]
    [InlineData("localhost:5000/raft")]
    [InlineData("raft@sha256")]
    public void Accepts_an_image_without_a_tag(string image) =>
        Assert.Empty(SpecValidator.Validate(TestResources.Cluster(configure: spec => spec.Image = image)));

    [Theory]
    [InlineData("my.db")]
    [InlineData("1db")]
    public void Rejects_a_name_that_no_Service_can_have(string name)
    {
        var cluster = TestResources.Cluster();
        cluster.Metadata.Name = name;

        Assert.StartsWith("metadata.name must start with a letter", Assert.Single(SpecValidator.Validate(cluster)));
    }

    private static ResourceRequirementsSpec Resources(string json) => KubernetesJson.Deserialize<ResourceRequirementsSpec>(json);

    private static ServerOptionsSpec ExtraFlag(string name) => new() { ExtraFlags = new Dictionary<string, string> { [name] = "x" } };
}
