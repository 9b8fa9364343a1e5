// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks;

/// <summary>The keys and values that all workloads share.</summary>
internal static class KeySpace
{
    /// <summary>The default number of keys that exist before the measurement.</summary>
    public const int DefaultKeys = 100_000;

    public const int ValueBytes = 256;

    /// <summary>The number of keys that a range request reads.</summary>
    public const int RangeKeys = 1000;

    public const string Prefix = "bench/";

    public const int Digits = 10;

    public static string Name(long number) => $"{Prefix}{number:0000000000}";

    /// <summary>Returns random, incompressible bytes. The same seed produces the same value.</summary>
    public static byte[] NewValue(int seed)
    {
        var value = new byte[ValueBytes];
#pragma warning disable CA5394 // The values do not need to be cryptographically secure.
        new Random(seed).NextBytes(value);
#pragma warning restore CA5394
        return value;
    }
}
