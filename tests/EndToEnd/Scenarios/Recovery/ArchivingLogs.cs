// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>Interrupts log archiving.</summary>
public sealed class ArchivingLogs(SampleCluster shared) : RecoveryScenario(shared)
{
    [Fact]
    [Trait("Duration", "long")]
    [Trait("Scenario", "B5")]
    public async Task A_gap_in_the_archive_causes_a_full_backup()
    {
        await CreateSwiftStoreAsync();
        Dictionary<string, string> writes = [];
        await UnderLoadAsync("B5 compact the log while the archiver is down", async _ =>
        {
            await Schedule.ApplyAsync($"{References}, schedule: '@yearly', archiving: {{enabled: true}}");
            await Schedule.WaitForConditionAsync("Archiving");
            var first = (string?)(await Schedule.WaitForConditionAsync("Verified"))["lastCompleted"];

            // The quota keeps the Deployment from replacing its pod.
            await Sample.KubectlAsync("create", "quota", "no-pods", "--hard=pods=0");
            try
            {
                await Sample.KubectlAsync("delete", "pod", "--selector", "raft.io/agent=sample-archiver");
                await WriteUntilCompactedAsync();
            }
            finally
            {
                await Sample.KubectlAsync("delete", "quota", "no-pods");
            }

            await Schedule.WaitForEventAsync("ArchiveGap");
            await Schedule.WaitAsync("another backup", status => (string?)status["lastCompleted"] != first);
            await Schedule.WaitForConditionAsync("Archiving");
            writes = await WaitUntilArchivedAsync();
        });

        var restored = Track("restored");
        await StartRestoreAsync(restored, "storeRef: {name: backups}");
        await AssertContainsAsync("B5 use the state after the gap", restored, 1, writes);
    }

    /// <summary>
    /// Waits until every member has discarded entries that were not archived. This shows that archiving does not delay compaction.
    /// </summary>
    private async Task WriteUntilCompactedAsync()
    {
        var leader = await Sample.Membership.LeaderAsync();
        var unarchived = (await leader.Archive.PositionAsync(new())).CommitIndex + 1;
        // The failure branch never runs, so the transaction enlarges the log but not the store.
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("unused"), Value = ByteString.CopyFrom(new byte[1 << 20]) };
        var transaction = new TxnRequest { Failure = { new RequestOp { RequestPut = put } } };
        foreach (var member in Sample.Membership.Reachable())
        {
            await Until.TrueAsync($"{member.Name} has compacted entry {unarchived}", Timeout, async () =>
            {
                await leader.KeyValue.TxnAsync(transaction);
                return (await member.Archive.PositionAsync(new())).FirstIndex > unarchived;
            });
        }
    }
}
