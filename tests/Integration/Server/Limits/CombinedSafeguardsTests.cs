// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Tests.BackgroundTasks;

namespace Raft.Server.Tests.Limits;

/// <summary>Quotas, rates, small volumes, little memory, short deadlines and every kind of write, all at the same time.</summary>
[Trait("Needs", "programs")]
public sealed class CombinedSafeguardsTests : IAsyncDisposable
{
    private const int Seed = 1;
    private const int LargeKeys = 24;

    private readonly LocalCluster _cluster = new(ServerProgram.Raft.With("--memory-limit=256Mi"), 3);
    private readonly Random _random = new(Seed);
    private int _directories;

    [Fact]
    [Trait("Duration", "slow")]
    public async Task No_member_exits_a_quiet_tenant_is_served_and_the_guide_frees_the_space()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "mounting a file system needs root");
        foreach (var folder in _cluster.Members.Select(member => member.DataDirectory))
            await FreeSpaceGuideTests.ShellAsync($"mkdir -p '{folder}'; mount -t tmpfs -o size=128m,mode=700 tmpfs '{folder}'");
        _cluster.StartAll();
        await _cluster.WaitForLatestVersionAsync();
        await SetQuotaAsync("/paced/", new() { WriteRate = 10_000 });
        await SetQuotaAsync("/capped/", new() { Bytes = 1 << 20, WriteRate = 200_000 });
        for (var key = 0; key < LargeKeys; key++)
            await Keys(0).PutAsync(Put($"/old/large/{key}", 900_000).RequestPut);

        // While there is space, nothing that the others do may fail a request of the quiet tenant.
        using (var flooding = new CancellationTokenSource())
        {
            var flood = Enumerable.Range(0, 4_000)
                .Select(key => Keys(0).PutAsync(Put($"/paced/{key}", 1_000).RequestPut, cancellationToken: flooding.Token).ResponseAsync)
                .ToList<Task>();
            for (var round = 0; round < 20; round++)
            {
                var noise = Enumerable.Range(0, 15).Select(_ => StartNoise()).ToList();
                await UseAsQuietTenantAsync(round % 3);
                await EndAsync(noise);
            }

            await flooding.CancelAsync();
            await EndAsync(flood);
        }

        // Then the volumes fill up, and clients rewrite, delete and revoke everything at once.
        var lease = (await Leases(0).LeaseGrantAsync(new() { TTL = 900 })).ID;
        while (await Record.ExceptionAsync(() => Task.WhenAll(Enumerable.Range(0, 3).Select(AddDirectoryAsync))) is null)
            AssertRunning();
        await EndAsync(
        [
            .. Enumerable.Range(0, 6)
                .Select(member => Keys(member).TxnAsync(Move("/old/large/", LargeKeys, lease), Within(10)).ResponseAsync),
            .. Enumerable.Range(1, _directories).Select(RemoveDirectory),
            .. Enumerable.Range(0, 60).Select(_ => StartNoise()),
        ]);

        await FreeSpaceGuideTests.FollowGuideAsync(_cluster);
        await LocalCluster.WaitUntilAsync("the quiet tenant is served again", _cluster.Members[0], async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 3).Select(UseAsQuietTenantAsync));
            return true;
        });
        AssertRunning();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var member in _cluster.Members)
            await FreeSpaceGuideTests.ShellAsync($"umount --lazy '{member.DataDirectory}' || true");
        await _cluster.DisposeAsync();
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static CallOptions Within(double seconds) => new(deadline: DateTime.UtcNow.AddSeconds(seconds));

    private static RequestOp Put(string key, int bytes, long lease = 0) =>
        new() { RequestPut = new() { Key = Bytes(key), Value = FreeSpaceGuideTests.Incompressible(bytes), Lease = lease } };

    private static TxnRequest Move(string prefix, int keys, long lease) => new()
    {
        Success =
        {
            Enumerable.Range(0, keys).Select(key =>
                new RequestOp { RequestPut = new() { Key = Bytes($"{prefix}{key}"), IgnoreValue = true, Lease = lease } }),
        },
    };

    private GrpcChannel Channel(int member) => _cluster.GetChannel(_cluster.Members[member % 3]);

    private KV.KVClient Keys(int member) => new(Channel(member));

    private Lease.LeaseClient Leases(int member) => new(Channel(member));

    private void AssertRunning() => Assert.All(_cluster.Members, member => Assert.True(member.IsRunning, member.Process!.RecentOutput));

    /// <summary>The requests may fail, but not because of a fault in the server.</summary>
    private async Task EndAsync(List<Task> requests)
    {
        await Task.WhenAll(requests).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        AssertRunning();
        Assert.DoesNotContain(requests, request => request.Exception?.InnerException is RpcException { StatusCode: StatusCode.Internal });
    }

    private async Task SetQuotaAsync(string prefix, Quota quota)
    {
        quota.Prefix = Bytes(prefix);
        await new Tenants.TenantsClient(Channel(0)).SetQuotaAsync(new() { Quota = quota });
    }

    private async Task UseAsQuietTenantAsync(int member)
    {
        using var channel = GrpcChannel.ForAddress(_cluster.Members[member].ClientUrl);
        var (keys, leases, key) = (new KV.KVClient(channel), new Lease.LeaseClient(channel), $"/quiet/{member}");
        var lease = (await leases.LeaseGrantAsync(new() { TTL = 600 }, Within(60))).ID;
        await keys.PutAsync(Put(key, 20_000, lease).RequestPut, Within(60));
        Assert.Equal(lease, (await keys.RangeAsync(new() { Key = Bytes(key) }, Within(60))).Kvs[0].Lease);
        await leases.LeaseRevokeAsync(new() { ID = lease }, Within(60));
    }

    private Task StartNoise()
    {
        var (member, number) = (_random.Next(3), _random.Next(4));
        var options = Within(_random.Next(2) == 0 ? 0.005 : 0.3);
        return _random.Next(9) switch
        {
            0 => Keys(member).PutAsync(Put($"/capped/{number}", 400_000).RequestPut, options).ResponseAsync,
            1 => Keys(member).TxnAsync(Move("/capped/", 2, lease: 0), options).ResponseAsync,
            2 => Keys(member).PutAsync(Put($"/paced/large/{number}", 1_000_000).RequestPut, options).ResponseAsync,
            3 => Keys(member).PutAsync(Put($"/old/free/{number}", 30_000, lease: -1 - number).RequestPut, options).ResponseAsync,
            4 => Keys(member).DeleteRangeAsync(new() { Key = Bytes("/old/free/"), RangeEnd = Bytes("/old/free0") }, options).ResponseAsync,
            5 => Leases(member).LeaseGrantAsync(new() { ID = -1 - number, TTL = 2 }, options).ResponseAsync,
            6 => Leases(member).LeaseRevokeAsync(new() { ID = -1 - number }, options).ResponseAsync,
            7 => new Sessions.SessionsClient(Channel(member)).OpenAsync(new(), options).ResponseAsync,
            _ => Keys(member).CompactAsync(new() { Revision = _random.Next(2, 25) }, options).ResponseAsync,
        };
    }

    /// <summary>A directory has 500 small keys, which a delete copies to the history, and a lease with its number.</summary>
    private async Task AddDirectoryAsync(int member)
    {
        var number = Interlocked.Increment(ref _directories);
        await Leases(member).LeaseGrantAsync(new() { ID = number, TTL = 900 });
        foreach (var keys in Enumerable.Range(0, 500).Chunk(125))
            await Keys(member).TxnAsync(new() { Success = { keys.Select(key => Put($"/old/{number}/{key}", 500, number)) } });
    }

    private Task RemoveDirectory(int number) => _random.Next(2) == 0
        ? Leases(number).LeaseRevokeAsync(new() { ID = number }, Within(10)).ResponseAsync
        : Keys(number).DeleteRangeAsync(new() { Key = Bytes($"/old/{number}/"), RangeEnd = Bytes($"/old/{number}0") }, Within(10))
            .ResponseAsync;
}
