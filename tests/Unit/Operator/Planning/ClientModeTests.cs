// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Access;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Tests.Planning;

public sealed class ClientModeTests
{
    private readonly RaftCluster _cluster = new()
    {
        Metadata = new() { Name = "store", NamespaceProperty = "test", Generation = 2 },
        Spec = { Version = "1" },
    };

    [Fact]
    public void Naming_the_default_mode_restarts_no_pod()
    {
        var before = ServerFlags.Of(_cluster).ToList();
        (_cluster.Spec.Tls.ClientMode, _cluster.Spec.Auth) = (ClientModes.Mutual, new() { Enabled = true });

        Assert.Equal(before, ServerFlags.Of(_cluster));
        Assert.DoesNotContain(before, flag => flag.StartsWith("--client-cert-optional", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(ClientModes.ServerOnly)]
    [InlineData(ClientModes.Plaintext)]
    public void A_relaxed_mode_needs_a_decision_about_authentication_and_leaves_the_peers_alone(string mode)
    {
        var peers = ServerFlags.Of(_cluster).Where(flag => flag.Contains("peer-", StringComparison.Ordinal)).ToList();
        _cluster.Spec.Tls.ClientMode = mode;
        Assert.Equal([ClientModes.NeedsAuthChoice], SpecValidator.Validate(_cluster));

        _cluster.Spec.Auth = new() { Enabled = true };
        Assert.Empty(SpecValidator.Validate(_cluster));
        Assert.Contains("--require-auth=true", ServerFlags.Of(_cluster));
        Assert.Equal(peers, ServerFlags.Of(_cluster).Where(flag => flag.Contains("peer-", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("True", 1, null)]
    [InlineData("False", 2, null)]
    [InlineData("True", 2, false)]
    public void Authentication_is_disabled_only_after_no_member_requires_it(string upToDate, long generation, bool? desired)
    {
        (_cluster.Spec.Tls.ClientMode, _cluster.Spec.Auth) = (ClientModes.Plaintext, new() { Enabled = false });
        _cluster.Status = new()
        {
            Access = new() { AuthEnabled = true },
            Conditions = [new() { Type = ConditionTypes.UpToDate, Status = upToDate, ObservedGeneration = generation }],
        };

        Assert.Equal(desired, new DeclaredAccess(_cluster, [], [], "operator").State.IsEnabled);
    }

    [Theory]
    [InlineData(ClientModes.Plaintext, null)]
    [InlineData(ClientModes.ServerOnly, null)]
    [InlineData(ClientModes.Mutual, false)]
    public void Certificates_replace_passwords_only_after_all_members_require_them(string lastMember, bool? desired)
    {
        k8s.Models.V1Pod CreatePod(string mode)
        {
            _cluster.Spec.Tls.ClientMode = mode;
            return new() { Spec = new() { Containers = [new() { Args = [.. ServerFlags.Of(_cluster)] }] } };
        }

        (_cluster.Spec.Auth, _cluster.Status) = (new() { Enabled = false }, new() { Access = new() { AuthEnabled = true } });
        var pods = new[] { lastMember, ClientModes.Mutual, ClientModes.Mutual }.Select(CreatePod).ToList();

        Assert.Equal(desired, new DeclaredAccess(_cluster, [], [], "operator", pods).State.IsEnabled);
    }
}
