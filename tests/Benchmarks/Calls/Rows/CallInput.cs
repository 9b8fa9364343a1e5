// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;

namespace Raft.Benchmarks.Calls.Rows;

[Flags]
internal enum Inputs
{
    None = 0,

    /// <summary>Few small items.</summary>
    Small = 1,

    /// <summary>Many small items.</summary>
    Many = 2,

    /// <summary>Large values.</summary>
    Large = 4,

    /// <summary>The inputs that run through each interface.</summary>
    Basic = Small | Many | Large,

    /// <summary>Values of the size of a pod, which change during the rows.</summary>
    Pods = 8,

    /// <summary>Keys, history and large values that each exceed their cache.</summary>
    Uncached = 16,
}

/// <summary>The sizes of a store and of the requests to it.</summary>
/// <param name="Keys">The number of keys under the listed prefix.</param>
/// <param name="ValueBytes">The mean size of their values.</param>
/// <param name="SingleBytes">The size of the value in a call for one key.</param>
/// <param name="Batch">The number of keys of a lease, and of those that one call deletes.</param>
/// <param name="Items">The number of leases, of users, of roles, and of the permissions of one role.</param>
[SuppressMessage("Security", "CA5394", Justification = "The sizes must be the same in each run.")]
internal sealed record CallInput(Inputs Kind, int Keys, int ValueBytes, int SingleBytes, int Batch, int Items)
{
    private const int Seed = 125;

    public static IReadOnlyList<CallInput> All { get; } = Draw(new Random(Seed));

    public string Name => Kind switch
    {
        Inputs.Small => "small",
        Inputs.Many => "many",
        Inputs.Large => "large",
        Inputs.Pods => "pods",
        _ => "uncached",
    };

    /// <summary>Avoids round sizes, to which a buffer or a threshold could have been tuned.</summary>
    private static CallInput[] Draw(Random random)
    {
        return
        [
            new(Inputs.Small, About(100), About(200), About(200), About(10), About(10)),
            new(Inputs.Many, About(30_000), About(200), About(200), About(5_000), About(700)),
            new(Inputs.Large, About(3_000), About(10_000), About(1_000_000), About(300), About(10)),
            new(Inputs.Pods, About(5_000), About(11_000), About(200), About(10), About(10)),
            new(Inputs.Uncached, About(250_000), About(600), About(200), About(10), About(10)),
        ];

        int About(int size) => random.Next(size * 4 / 5, size * 6 / 5);
    }
}
