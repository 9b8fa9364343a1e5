// SPDX-License-Identifier: Apache-2.0

using System.Text;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Effects.Access;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Planning.Reporting;

namespace Raft.OperatorComponents.Tests;

public sealed class UserSecretTests
{
    private const string Common = "endpoints host password port provider type username";

    private static readonly DateTimeOffset Now = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly RaftCluster _cluster = new() { Metadata = Named("store") };
    private readonly RaftUser _user = new() { Metadata = Named("app"), Spec = { Authentication = RaftUserSpec.Password } };
    private readonly CertificateFactory.Pair _authority = CertificateFactory.CreateAuthority("CA", Now, TimeSpan.FromDays(365));
    private Finding? _mistake;

    [Theory]
    [InlineData(null, "ca.crt tls.crt tls.key", "https")]
    [InlineData(ClientModes.ServerOnly, "ca.crt", "https")]
    [InlineData(ClientModes.Plaintext, "", "http")]
    public void A_password_user_gets_only_the_certificates_that_the_mode_requires(string? mode, string files, string scheme)
    {
        _cluster.Spec.Tls.ClientMode = mode;
        var secret = Build(existing: null)!;

        Assert.Equal($"{Common} {files}".Trim().Split(' ').Order(), secret.Data.Keys.Order());
        Assert.Equal($"{scheme}://store-client.test.svc:2379", UserSecret.Text(secret, "endpoints"));
    }

    [Fact]
    public void An_existing_Secret_gains_certificates_in_a_stricter_mode_and_keeps_them_afterwards()
    {
        _cluster.Spec.Tls.ClientMode = ClientModes.Plaintext;
        var plain = Build(existing: null);
        _cluster.Spec.Tls.ClientMode = null;
        var mutual = Build(plain)!;
        _cluster.Spec.Tls.ClientMode = ClientModes.Plaintext;

        Assert.Contains("tls.key", mutual.Data.Keys);
        Assert.Null(Build(mutual));
    }

    [Fact]
    public void Keys_and_metadata_follow_the_spec_and_foreign_metadata_stays()
    {
        _user.Spec.Secret = new() { Keys = Map("etcd-client.key", "tls.key"), Labels = Map("team", "a"), Annotations = Map("copy", "yes") };
        var secret = Build(existing: null)!;
        secret.SetLabel("foreign", "stays");
        Assert.Equal(secret.Data["tls.key"], secret.Data["etcd-client.key"]);
        Assert.Equal(("a", "yes"), (secret.GetLabel("team"), secret.GetAnnotation("copy")));
        Assert.Null(Build(secret));

        _user.Spec.Secret.Keys = null;
        secret = Build(secret)!;
        Assert.DoesNotContain("etcd-client.key", secret.Data.Keys);

        _user.Spec.Secret = null;
        secret = Build(secret)!;
        Assert.Equal((null, null, "stays"), (secret.GetLabel("team"), secret.GetAnnotation("copy"), secret.GetLabel("foreign")));
    }

    [Theory]
    [InlineData("tls.crt", "etcd-client.crt", "NEW-KEY: STANDARD-KEY")]
    [InlineData("password", "username", "cannot replace")]
    [InlineData("pass", "passwd", "needs one of this user's keys")]
    public void A_wrong_key_is_explained_and_does_not_affect_the_credentials(string key, string source, string explanation)
    {
        _user.Spec.Secret = new() { Keys = Map(key, source) };

        Assert.Equal("secret", UserSecret.Text(Build(existing: null), "password"));
        Assert.Contains(explanation, _mistake?.Message, StringComparison.Ordinal);
    }

    private static V1ObjectMeta Named(string name) => new() { Name = name, NamespaceProperty = "test", Uid = name };

    private static Dictionary<string, string> Map(string key, string value) => new() { [key] = value };

    private V1Secret? Build(V1Secret? existing)
    {
        var (certificate, key) = (Encoding.UTF8.GetBytes(_authority.CertificatePem), Encoding.UTF8.GetBytes(_authority.KeyPem));
        var data = new Dictionary<string, byte[]> { ["ca.crt"] = certificate, ["tls.crt"] = certificate, ["tls.key"] = key };
        var authority = new V1Secret { Metadata = Named("store-ca"), Data = data };
        return new UserSecret(_cluster, authority, authority, Now).Build(_user, "app", "secret", existing, out _mistake);
    }
}
