// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Linearizability;
using Raft.Protocol.Etcd;

namespace Raft.Robustness.Tests.Workload.Lists;

/// <summary>
/// Fills the prefix of a round with about 4 MB, so that its lists have several parts in every form, and then keeps changing it.
/// </summary>
internal sealed class ListedKeys(int round, Random random) : IRequestMix
{
    private const int Keys = 1_500;
    private const int KeysPerFill = 50;

    /// <summary>The store keeps values of more than 512 bytes apart from their keys.</summary>
    private static readonly int[] ValueBytes = [0, 0, 512, 513, 12_000];

    private int _filled;
    private int _writes;

    public RangeRequest Range => new()
    {
        Key = ByteString.CopyFromUtf8($"list/{round}/"),
        RangeEnd = ByteString.CopyFromUtf8($"list/{round}0"),
    };

    public Request Next(string generation)
    {
        if (_filled == Keys)
            return random.Next(5) == 0 ? Request.Delete(Key(random.Next(Keys))) : Request.Put(Key(random.Next(Keys)), NextValue());

        var keys = Enumerable.Range(_filled, KeysPerFill).Select(Key);
        return new Request([], [.. keys.Select(key => new KeyStep.Put(key, NextValue()))], []);
    }

    /// <summary>The fill advances only after a response, so that a fault cannot leave the list short.</summary>
    public void Learn(Request request, Response response) => _filled = Math.Min(Keys, _filled + KeysPerFill);

    private string Key(int number) => $"list/{round}/{number}";

    private string NextValue() => $"{++_writes}".PadRight(ValueBytes[random.Next(ValueBytes.Length)], '.');
}
