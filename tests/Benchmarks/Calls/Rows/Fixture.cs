// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Calls.Rows;

/// <summary>The data on which the rows work, and the clients with which they prepare their calls.</summary>
/// <param name="text">Values are parts of this text.</param>
[SuppressMessage("Security", "CA5394", Justification = "Each server must get the same data.")]
internal sealed class Fixture(CallInput input, ReadOnlyMemory<byte> text, CallInvoker leader, CallInvoker follower)
{
    public const string Listed = "/listed/", Leased = "/leased/";
    public const string Root = "root", Password = "a password of the benchmark";

    /// <summary>The user who has the role <see cref="WideRole"/>, which has many permissions.</summary>
    public const string WideUser = "wide-user", WideRole = "wide-role";

    public const long LeaseWithKeys = 1, LeaseOfLocks = 2;
    public const long Ttl = 3_600;
    public const int KeysPerTransaction = 100;

    private readonly Random _random = new(input.Keys);
    private long _lastNumber = 1_000_000;

    public static ByteString SingleKey { get; } = Bytes("/single");

    /// <summary>The value of the last change under <see cref="Listed"/>.</summary>
    public static ByteString LastValue { get; } = Bytes("the value of the last change");

    public CallInput Input => input;

    public CallInvoker Leader => leader;

    public CallInvoker Follower => follower;

    public KV.KVClient Kv => new(leader);

    public Lease.LeaseClient Leases => new(leader);

    public Auth.AuthClient Auth => new(leader);

    /// <summary>A revision at which all listed keys existed. Each of them has changed once since.</summary>
    public long OldRevision { get; private set; }

    /// <summary>The keys under <see cref="Listed"/>, in random order.</summary>
    public IReadOnlyList<string> ListedKeys { get; private set; } = [];

    public static ByteString Bytes(string value) => ByteString.CopyFromUtf8(value);

    /// <summary>Returns the end of the range of a prefix that ends with a slash.</summary>
    public static ByteString EndOf(string prefix) => Bytes($"{prefix[..^1]}0");

    public static Permission PermissionFor(string prefix) =>
        new() { PermType = Permission.Types.Type.Readwrite, Key = Bytes(prefix), RangeEnd = EndOf(prefix) };

    public long NewNumber() => ++_lastNumber;

    public string NewName() => _random.GetHexString(12, lowercase: true);

    public string NewPrefix() => $"/{NewName()}/";

    public ByteString NewSingleValue() => NewValue(input.SingleBytes);

    public PutRequest NewPut(string key, long lease = 0)
    {
        var bytes = _random.Next(input.ValueBytes / 2, input.ValueBytes * 3 / 2);
        return new() { Key = Bytes(key), Value = NewValue(bytes), Lease = lease };
    }

    public async Task<long> GrantLeaseAsync() => (await Leases.LeaseGrantAsync(new() { ID = NewNumber(), TTL = Ttl })).ID;

    /// <summary>Creates keys in random order, and returns them.</summary>
    public async Task<List<string>> CreateKeysAsync(string prefix, int count, long lease = 0)
    {
        var keys = Enumerable.Range(0, count).Select(_ => $"{prefix}{NewName()}/state").ToList();
        await PutAsync(keys, lease);
        return keys;
    }

    public async Task FillAsync()
    {
        var keys = await CreateKeysAsync(Listed, input.Keys);
        ListedKeys = keys;
        OldRevision = (await Kv.PutAsync(new() { Key = SingleKey, Value = NewSingleValue() })).Header.Revision;
        await PutAsync(keys[..^1], lease: 0);
        await Kv.PutAsync(new() { Key = Bytes(keys[^1]), Value = LastValue });

        for (var id = 1; id <= input.Items; id++)
            await Leases.LeaseGrantAsync(new() { ID = id, TTL = Ttl });
        await CreateKeysAsync(Leased, input.Batch, LeaseWithKeys);
        await CreateUsersAsync();
    }

    private async Task CreateUsersAsync()
    {
        await Auth.RoleAddAsync(new() { Name = WideRole });
        await Auth.RoleGrantPermissionAsync(new() { Name = WideRole, Perm = PermissionFor(Listed) });
        for (var number = 1; number < input.Items; number++)
            await Auth.RoleGrantPermissionAsync(new() { Name = WideRole, Perm = PermissionFor(NewPrefix()) });

        await Auth.RoleAddAsync(new() { Name = Root });
        foreach (var (user, role) in new[] { (Root, Root), (WideUser, WideRole) })
        {
            await Auth.UserAddAsync(new() { Name = user, Password = Password });
            await Auth.UserGrantRoleAsync(new() { User = user, Role = role });
        }

        for (var number = 2; number < input.Items; number++)
        {
            var name = NewName();
            await Auth.RoleAddAsync(new() { Name = name });
            await Auth.UserAddAsync(new() { Name = name, Options = new() { NoPassword = true } });
        }
    }

    private async Task PutAsync(List<string> keys, long lease)
    {
        foreach (var chunk in keys.Chunk(KeysPerTransaction))
            await Kv.TxnAsync(new() { Success = { chunk.Select(key => new RequestOp { RequestPut = NewPut(key, lease) }) } });
    }

    private ByteString NewValue(int bytes) => UnsafeByteOperations.UnsafeWrap(text.Slice(_random.Next(text.Length - bytes), bytes));
}
