// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Following;

/// <summary>etcd 3.4 has no call that reports the state of its users.</summary>
[Trait("Needs", "extras")]
public sealed class OldEtcdTests
{
    [Fact]
    public async Task A_key_that_is_written_right_after_authentication_is_enabled_is_never_open_in_the_standby()
    {
        await using var pair = CreatePair();
        await AccessTests.AssertProtectedAsync(pair, isEtcd: true);
    }

    [Fact]
    public async Task The_users_need_an_approval_only_after_a_change()
    {
        await using var pair = CreatePair();
        await pair.StartSourceAsync();
        await pair.EnableAuthenticationAsync();
        await pair.FollowAsync();
        Assert.Matches("does not serve yet", (await pair.PromoteAsync()).Output);

        await new Auth.AuthClient(pair.SourceCalls).UserChangePasswordAsync(new() { Name = "patroni", Password = "new" });

        var abandoned = await pair.WaitAsync("the release", static now => now.State is { IsPromoting: false, MaySourceBeFrozen: false });
        Assert.Contains("users have changed", abandoned.State.AbandonedBecause, StringComparison.Ordinal);
        Assert.Matches("--accept-old-passwords", (await pair.PromoteAsync(expected: 75)).Error);
    }

    private static StandbyPair CreatePair()
    {
        Assert.SkipUnless(RuntimeInformation.OSArchitecture == Architecture.X64, "etcd 3.4 is packaged only for x86-64");
        var path = ToolCache.GetPath("conda-forge/etcd3/etcd3", "tests/install-programs.sh Agent:extras");
        var pair = new StandbyPair(isEtcd: true);
        pair.Source.Program = StandbyPair.Etcd with { Path = path, ReadyPath = "/health" };
        return pair;
    }
}
