// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Snapshots;

/// <summary>Restores one file on the same three machines, so that each restore gives the members the same IDs.</summary>
public sealed class RepeatedRestoreTests : IAsyncLifetime
{
    private LocalCluster _cluster = null!;

    private string Snapshot => Path.Combine(_cluster.Folder, "saved.db");

    private string MemberList => string.Join(',', _cluster.Members.Select(static member => $"{member.Name}={member.PeerUrl}"));

    public async ValueTask InitializeAsync()
    {
        _cluster = await LocalCluster.StartAsync(3);
        await PutAsync(_cluster.Members[0], "saved");
        using var call = new Maintenance.MaintenanceClient(_cluster.GetChannel(_cluster.Members[0])).Snapshot(new());
        while (await call.ResponseStream.MoveNext(TestContext.Current.CancellationToken))
            await File.AppendAllBytesAsync(Snapshot, call.ResponseStream.Current.Blob.Memory);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_of_an_earlier_restore_is_refused_and_stops_nobody(bool runsFirst)
    {
        var (restored, leftover) = (_cluster.Members[..2], _cluster.Members[2]);
        await ReplaceClusterAsync(_cluster.Members);
        await PutAsync(leftover, "abandoned");
        await StopAllAsync();
        await Task.WhenAll(restored.Select(member => RestoreAsync(member)));

        if (runsFirst)
        {
            _cluster.Start(leftover);
            await LocalCluster.WaitUntilLiveAsync(leftover);
            _cluster.Start(restored[0]);
            await AwaitRefusalAsync(leftover);
            await StartAsync([restored[1]]);
        }
        else
        {
            await StartAsync(restored);
            _cluster.Start(leftover);
            await AwaitRefusalAsync(leftover);
        }

        await _cluster.WaitUntilReadyAsync(restored[0]);
        await PutAsync(restored[0], "wanted");
        Assert.Equal(["saved", "wanted"], await ListKeysAsync(restored[1]));
        await LocalCluster.WaitUntilLiveAsync(leftover);
        Assert.False(await leftover.ProbeAsync("/readyz"));

        // The others have not recorded the leftover directory, so its machine can still be restored.
        var before = await PutAsync(restored[0], "wanted");
        await leftover.Process!.KillAsync();
        await RestoreAsync(leftover);
        await StartAsync([leftover]);
        Assert.Equal(["saved", "wanted"], await ListKeysAsync(leftover));
        Assert.InRange((await PutAsync(leftover, "wanted")).RaftTerm, before.RaftTerm, before.RaftTerm + 5);
    }

    [Fact]
    public async Task A_member_that_is_restored_again_after_it_has_lost_its_data_stops()
    {
        var member = _cluster.Members[0];
        await ReplaceClusterAsync(_cluster.Members);
        await member.Process!.KillAsync();
        await RestoreAsync(member);

        _cluster.Start(member);

        Assert.Equal(65, await member.Process.WaitForExitAsync());
        Assert.Contains("was started before", member.Process.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_term_does_not_fall_under_one_cluster_ID()
    {
        await ReplaceClusterAsync(_cluster.Members);
        await StopAllAsync();
        await StartAsync(_cluster.Members);
        var first = await PutAsync(_cluster.Members[0], "first");

        await ReplaceClusterAsync(_cluster.Members);
        var second = await PutAsync(_cluster.Members[0], "second");

        Assert.Equal(first.ClusterId, second.ClusterId);
        Assert.InRange(second.RaftTerm, first.RaftTerm + 1, ulong.MaxValue);
    }

    [Fact]
    public async Task An_exact_restore_has_a_new_identity_on_all_members_but_the_same_revision_and_hash()
    {
        var original = await DescribeAsync(_cluster.Members[0]);
        HashSet<ulong> identities = [original.History.Id];

        for (var round = 0; round < 2; round++)
        {
            await ReplaceClusterAsync(_cluster.Members, "--bump-revision=0");
            var positions = await Task.WhenAll(_cluster.Members.Select(DescribeAsync));

            Assert.True(identities.Add(Assert.Single(positions.Select(static position => position.History.Id).Distinct())));
            Assert.All(positions, position => Assert.Equal(original.Hashes, position.Hashes));
        }

        async Task<PositionResponse> DescribeAsync(LocalMember member) =>
            await new Archive.ArchiveClient(_cluster.GetChannel(member)).PositionAsync(new() { Hash = true, Revision = 2 });
    }

    [Fact]
    public async Task Settings_without_members_are_refused_with_both_commands()
    {
        var (member, target) = (_cluster.Members[0], Path.Combine(_cluster.Folder, "target"));
        string[] settings = [$"--data-dir={target}", $"--name={member.Name}", $"--initial-advertise-peer-urls={member.PeerUrl}"];

        var (code, output) = await RunRestoreAsync(settings);

        Assert.Equal((64, false), (code, Directory.Exists(target)));
        var offered = Regex.Matches(output, @"(?m)^  raft-server snapshot restore .* --initial-cluster '?([^'\s]+)");
        Assert.Equal([MemberList, $"{member.Name}={member.PeerUrl}"], offered.Select(static command => command.Groups[1].Value));
        Assert.Equal(0, (await RunRestoreAsync([.. settings, $"--initial-cluster={offered[1].Groups[1].Value}"])).Code);
        Assert.Equal(0, (await RunRestoreAsync([$"--data-dir={target}-drill"])).Code);
    }

    [Fact]
    public async Task A_bump_that_ends_below_the_clock_warns()
    {
        var (code, output) = await RunRestoreAsync([$"--data-dir={Snapshot}.d", "--bump-revision=1000000000", "--mark-compacted"]);

        Assert.Equal(0, code);
        Assert.Contains("too small after a jump", output, StringComparison.Ordinal);
    }

    private static Task AwaitRefusalAsync(LocalMember leftover) => LocalCluster.WaitUntilAsync(
        "the member logs why it is refused", leftover,
        () => Task.FromResult(leftover.Process!.Output.Contains("belong to different histories", StringComparison.Ordinal)));

    private Task StopAllAsync() => Task.WhenAll(_cluster.Members.Select(static member => member.Process!.KillAsync()));

    private async Task StartAsync(List<LocalMember> members)
    {
        members.ForEach(member => _cluster.Start(member));
        foreach (var member in members)
            await _cluster.WaitUntilReadyAsync(member);
    }

    private async Task ReplaceClusterAsync(List<LocalMember> members, params string[] flags)
    {
        await StopAllAsync();
        await Task.WhenAll(members.Select(member => RestoreAsync(member, flags)));
        await StartAsync(members);
    }

    private async Task RestoreAsync(LocalMember member, params string[] flags)
    {
        Directory.Delete(member.DataDirectory, recursive: true);
        var (code, output) = await RunRestoreAsync(
        [
            $"--data-dir={member.DataDirectory}", $"--name={member.Name}", $"--initial-advertise-peer-urls={member.PeerUrl}",
            $"--initial-cluster={MemberList}", .. flags,
        ]);
        Assert.True(code == 0, output);
    }

    private async Task<(int Code, string Output)> RunRestoreAsync(string[] flags)
    {
        await using var restore = ChildProcess.Start(ServerProgram.Raft.Path, ["snapshot", "restore", Snapshot, .. flags]);
        return (await restore.WaitForExitAsync(), restore.Output);
    }

    private async Task<ResponseHeader> PutAsync(LocalMember member, string key) =>
        (await new KV.KVClient(_cluster.GetChannel(member)).PutAsync(new() { Key = ByteString.CopyFromUtf8(key) })).Header;

    private async Task<IEnumerable<string>> ListKeysAsync(LocalMember member)
    {
        var all = ByteString.CopyFrom(0);
        var listed = await new KV.KVClient(_cluster.GetChannel(member)).RangeAsync(new() { Key = all, RangeEnd = all });
        return listed.Kvs.Select(static pair => pair.Key.ToStringUtf8());
    }
}
