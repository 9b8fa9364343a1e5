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
    [InlineData("bad key/", "password", "may contain only")]
    public void A_wrong_key_is_explained_and_affects_nothing_else(string key, string source, string explanation)
    {
        _user.Spec.Secret = new() { Keys = Map(key, source), Labels = Map("example.com/team", "a") };
        var secret = Build(existing: null)!;

        Assert.Equal($"{Common} ca.crt tls.crt tls.key".Split(' ').Order(), secret.Data.Keys.Order());
        Assert.Equal(("secret", "a"), (UserSecret.Text(secret, "password"), secret.GetLabel("example.com/team")));
        Assert.Contains(explanation, _mistake?.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("team", "not valid!")]
    [InlineData("a/b/c", "a")]
    [InlineData("raft.io/cluster", "other")]
    public void A_label_that_Kubernetes_or_the_operator_would_refuse_is_left_out(string name, string value)
    {
        _user.Spec.Secret = new() { Labels = Map(name, value) };

        Assert.NotEqual(value, Build(existing: null)!.GetLabel(name));
        Assert.StartsWith($"'{name}' in spec.secret.labels", _mistake?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_password_user_can_get_its_certificates_before_the_mode_requires_them()
    {
        (_cluster.Spec.Tls.ClientMode, _user.Spec.Secret) = (ClientModes.Plaintext, new() { Keys = Map("tls.crt", "tls.crt") });

        Assert.Equal($"{Common} ca.crt tls.crt tls.key".Split(' ').Order(), Build(existing: null)!.Data.Keys.Order());
        Assert.Null(_mistake);
    }

    [Fact]
    public void A_generated_password_stays_the_same_until_it_is_published()
    {
        var passwords = new ConfirmedPasswords();
        var first = passwords.Generate("uid");
        Assert.Equal(first, passwords.Generate("uid"));

        passwords.MarkPublished("uid");
        Assert.NotEqual(first, passwords.Generate("uid"));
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
