// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Protocol.Etcd;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Agent.Tests.RollingBack;

public sealed class RandomHistoryTests
{
    /// <summary>The keys before and after the prefix are as close to it as keys can be.</summary>
    private static readonly string[] Keys =
        ["/app", "/app/", .. Enumerable.Range(0, 12).Select(number => $"/app/{number}"), "/app/\uffff", "/app0"];

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(1, RollbackSource.History)]
    [InlineData(2, RollbackSource.History)]
    [InlineData(3, RollbackSource.Backup)]
    [InlineData(4, RollbackSource.Backup)]
    public async Task The_prefix_gets_the_state_of_a_random_point_and_all_other_keys_keep_their_revisions(int seed, RollbackSource source)
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.Writers.StopAsync();
        await using var archiver = scenario.StartArchiver();
        await scenario.BackUpAsync("first");
        var (random, leases, points) = (new Random(seed), new List<long>(), new List<(long Revision, List<Pair> Pairs)>());
        for (var round = 0; round < (source == RollbackSource.History ? 25 : 5); round++)
        {
            for (var step = 0; step < 25; step++)
            {
                await ChangeAsync(scenario, random, leases);
                points.Add((await scenario.GetRevisionAsync(), await scenario.ReadAsync()));
            }

            var (revision, target) = points[random.Next(points.Count)];
            var task = await scenario.RequestAsync(revision, hasArchive: source == RollbackSource.Backup);
            if (source == RollbackSource.Backup)
                await scenario.CompactAsync();
            var before = await scenario.ReadAsync("\0", "\0");

            var report = await scenario.RollBackAsync(task);

            var ended = target.FindAll(pair => pair.Lease != 0 && !leases.Contains(pair.Lease));
            var kept = before.FindAll(pair => !pair.Key.ToStringUtf8().StartsWith("/app/", StringComparison.Ordinal)
                || ended.Exists(one => one.Key == pair.Key) || target.Exists(one => Content(one) == Content(pair)));
            var after = await scenario.ReadAsync("\0", "\0");
            Assert.Equal(kept.Concat(target.Except(ended)).Select(Content).Distinct().Order(), after.Select(Content).Order());
            Assert.Empty(kept.Except(after));
            var (created, deleted) = (after.Count(pair => !before.Exists(one => one.Key == pair.Key)),
                before.Count(pair => !after.Exists(one => one.Key == pair.Key)));
            Assert.Equal(
                (source, new(created, after.Count - kept.Count - created, deleted, 0, ended.Count)), (report.Source, report.Counts));
        }

        static string Content(Pair pair) => $"{pair.Key.ToBase64()} {pair.Lease} {pair.Value.ToStringUtf8()}";
    }

    private static async Task ChangeAsync(BackupScenario scenario, Random random, List<long> leases)
    {
        var (client, key) = (new Lease.LeaseClient(scenario.Channel), Keys[random.Next(Keys.Length)]);
        switch (random.Next(20))
        {
            case < 2:
                leases.Add((await client.LeaseGrantAsync(new() { ID = random.NextInt64(1, long.MaxValue), TTL = 3600 })).ID);
                break;
            case 2 when leases is [var oldest, ..]:
                await client.LeaseRevokeAsync(new() { ID = oldest });
                leases.Remove(oldest);
                break;
            case 3:
                await scenario.DeleteAsync(key, Keys[random.Next(Keys.Length)]);
                break;
            case < 7:
                await scenario.DeleteAsync(key);
                break;
            default:
                // Few values, so that keys often return to an earlier one. The store keeps the longest apart from its key.
                var value = new string('v', random.Next(4) switch { 3 => 2000, var length => length });
                await scenario.WriteAsync(key, value, leases is [] || random.Next(3) > 0 ? 0 : leases[random.Next(leases.Count)]);
                break;
        }
    }
}
