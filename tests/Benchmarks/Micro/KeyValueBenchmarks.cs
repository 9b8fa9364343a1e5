// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using BenchmarkDotNet.Attributes;
using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Serving;
using Raft.Storage.Ordered;

namespace Raft.Benchmarks.Micro;

/// <summary>Measures the state machine with RocksDB, but without consensus, the log or the network.</summary>
[MemoryDiagnoser]
public class KeyValueBenchmarks
{
    private const int Keys = 100_000;
    private const int BatchSize = 64;

    private readonly ByteString _value = ByteString.CopyFrom(new byte[256]);
    private string _directory = "";
    private RocksStore _disk = null!;
    private ConcurrentStore _store = null!;
    private ulong _next;

    [GlobalSetup]
    public void Fill()
    {
        _directory = Directory.CreateTempSubdirectory("raft-bench-").FullName;
        var (path, staging) = (Path.Combine(_directory, "state"), Path.Combine(_directory, "staging"));
        Directory.CreateDirectory(path);
        Directory.CreateDirectory(staging);
        _disk = RocksStore.Open(path, staging, new StoreOptions());
        _store = new ConcurrentStore(_disk);
        for (var filled = 0; filled < Keys; filled += BatchSize) Write(Enumerable.Range(filled, BatchSize).Select(key => (ulong)key));
    }

    [GlobalCleanup]
    public void Remove()
    {
        _disk.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Benchmark(OperationsPerInvoke = BatchSize)]
    public void OverwriteInBatches() => Write(Enumerable.Range(0, BatchSize).Select(_ => Scattered() % Keys));

    [Benchmark(OperationsPerInvoke = BatchSize)]
    public void InsertInBatches() => Write(Enumerable.Range(0, BatchSize).Select(_ => Scattered() | (1ul << 63)));

    [Benchmark]
    public RangeResponse? ReadOneKey()
    {
        using var view = _store.OpenView();
        return view.Range(new RangeRequest { Key = Key(Scattered() % Keys) }).Response;
    }

    [Benchmark]
    public RangeResponse? ReadThousandKeys()
    {
        using var view = _store.OpenView();
        var first = Scattered() % (Keys - 1000);
        return view.Range(new RangeRequest { Key = Key(first), RangeEnd = Key(first + 1000) }).Response;
    }

    private void Write(IEnumerable<ulong> keys)
    {
        var transaction = _store.Begin();
        foreach (var key in keys) transaction.Apply(new Command { Put = new PutRequest { Key = Key(key), Value = _value } });
        _store.Commit(transaction);
    }

    /// <summary>Returns the next number in a deterministic pseudorandom sequence that has no duplicates.</summary>
    private ulong Scattered() => ++_next * 0x9E3779B97F4A7C15;

    private static ByteString Key(ulong number)
    {
        var bytes = new byte[16];
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(8), number);
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }
}
