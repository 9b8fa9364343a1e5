// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Client.Commands;
using Raft.InMemory;
using Raft.Protocol;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Tests;

/// <summary>A store whose commands have times.</summary>
internal sealed class TimedStore
{
    public const long Start = 1_700_000_000_000;

    public TimedStore() => Store = new(Disk);

    public InMemoryOrderedStore Disk { get; } = new();

    public KeyValueStore Store { get; set; }

    public bool RecordsTimes { get; set; } = true;

    public int MomentCount => Disk.Content.Count(record => record.Key[0] == Layout.KeyLayout.Times);

    public void Commit(Action<StoreTransaction> change)
    {
        var transaction = Store.Begin();
        transaction.UpgradeFormat(ClusterVersion.Latest);
        transaction.RecordsTimes = RecordsTimes;
        change(transaction);
        Store.Commit(transaction);
    }

    public void Apply(long unixMs, IMessage request)
    {
        var command = TestCommands.Command(request);
        command.TimeUnixMs = unixMs;
        Commit(transaction => transaction.Apply(command));
    }

    public T Read<T>(Func<StoreView, T> read)
    {
        using var view = Store.OpenView();
        return read(view);
    }

    public LocateResponse Locate(long unixMs) => Read(view => view.Locate(new() { TimeUnixMs = unixMs }));

    public async Task<HistorySearch> SearchAsync(string prefix, int limit = 9999, bool values = false, long since = 0)
    {
        var search = new HistorySearch(Tenants.Prefixes.RangeOf(TestCommands.Bytes(prefix)), TimeArguments.Format(since), limit, values);
        await search.RunAsync(request => Task.FromResult(Read(view => view.ListChanges(request).Response!)), _ => { }, default);
        return search;
    }
}
