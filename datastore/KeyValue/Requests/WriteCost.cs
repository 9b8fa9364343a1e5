// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Requests;

/// <summary>
/// The resources that a write takes on each member. Limits, write rates, turns and disk space all use this cost.
/// <see cref="WriteFootprint"/> measures it, unless an <see cref="Estimate"/> suffices.
/// </summary>
/// <param name="RequestBytes">The size of the command.</param>
/// <param name="StoredBytes">The disk space beyond the request: history, tombstones and rewritten values.</param>
/// <param name="MemoryBytes">The memory for the pairs that the write replaces, deletes or returns.</param>
/// <param name="Keys">The number of live keys that it accesses.</param>
/// <param name="KeptValues">The sizes of the values that puts with <c>ignore_value</c> write again, by key.</param>
public readonly record struct WriteCost(
    int RequestBytes, long StoredBytes, long MemoryBytes = 0, long Keys = 0, IReadOnlyDictionary<ByteString, int>? KeptValues = null)
{
    /// <summary>The disk space for the metadata of a deleted pair's three records.</summary>
    internal const int PairOverheadBytes = 80;

    /// <summary>A request is stored in the log, in the store and, until files are merged, in the history.</summary>
    private const int RequestCopies = 3;

    private const int RequestOverheadBytes = 128;

    public long DiskBytes => (RequestCopies * (long)(RequestBytes + RequestOverheadBytes)) + StoredBytes;

    /// <summary>Whether the disk space depends on the store's contents so much that an <see cref="Estimate"/> says nothing.</summary>
    public static bool DependsOnStore(Command command) => command switch
    {
        { Txn: { } txn } => !RequestShape.All(
            txn, static op => op is not ({ RequestPut.IgnoreValue: true } or { RequestDeleteRange.RangeEnd.IsEmpty: false })),
        { LeaseRevoke: not null } => command.RevocationBatch is null,
        _ => !RequestShape.TouchesFewKeys(command),
    };

    /// <summary>Assumes that each operation moves the largest value that is stored inline to the history.</summary>
    public static WriteCost Estimate(Command command)
    {
        var pairs = command.Txn is { } txn ? RequestShape.CountOperations(txn)
            : command.Standby?.Changes is { } changes ? RequestShape.CountChanges(changes)
            : (long?)command.RevocationBatch?.Keys ?? 1;
        return new(command.CalculateSize(), pairs * (PairOverheadBytes + StoredPair.InlineBytesMax));
    }

    /// <summary>Returns the size of the pair that one of the write's puts stores.</summary>
    public int SizeOf(PutRequest put) =>
        put.Key.Length + (put.IgnoreValue ? KeptValues?.GetValueOrDefault(put.Key) ?? 0 : put.Value.Length);

    /// <summary>Returns the error for the first limit that the write exceeds, or null.</summary>
    public StoreError? Check(WriteLimits limits) =>
        Keys > limits.Keys ? StoreError.TooManyKeys(limits.Keys.Value)
        : StoredBytes > limits.DiskBytes ? KeptValues is null ? StoreError.DeleteTooLarge(limits.DiskBytes) : StoreError.NoSpace
        : MemoryBytes > limits.Bytes ? StoreError.WriteTooLarge(limits.Bytes)
        : null;
}
