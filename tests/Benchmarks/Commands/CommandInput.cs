// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Commands;

/// <summary>The sizes on which the commands work.</summary>
/// <param name="Keys">The number of keys in the cluster.</param>
/// <param name="ValueBytes">The size of the value for a put or a get. Linux limits an argument to 128 KiB.</param>
internal sealed record CommandInput(int Keys, int ValueBytes)
{
    public static readonly CommandInput Small = new(Keys: 100, ValueBytes: 100);
    public static readonly CommandInput Large = new(Keys: 10_000, ValueBytes: 100_000);

    public string KeysTitle => $"{Keys:N0} keys";

    public string ValueTitle => $"{ValueBytes:N0} bytes";
}
